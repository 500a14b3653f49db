using System.Security.Cryptography;
using System.Text;
using Medallion.Threading;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate;

/// <summary>
/// What DistributedLock's users register in the place of another provider. A lock made here and <see cref="QuorateGroup.GetLock"/> of the
/// same name are one.
/// </summary>
public sealed class QuorateDistributedSynchronizationProvider(QuorateClient client)
    : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    private readonly QuorateClient _client = client ?? throw new ArgumentNullException(nameof(client));

    public IDistributedLock CreateLock(string name) => new AdaptedLock(_client.GetLock(Shorten(name)));

    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) =>
        new AdaptedReaderWriterLock(_client.GetReaderWriterLock(Shorten(name)));

    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) =>
        new AdaptedSemaphore(_client.GetSemaphore(Shorten(name), maxCount), maxCount);

    /// <summary>Replaces a name that the members would refuse: an empty one, a long one, or one with a null character.</summary>
    private static string Shorten(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        byte[] bytes = Encoding.UTF8.GetBytes(name);
        if (bytes.Length is > 0 and <= ConnectedClient.MostNameBytes && !name.Contains('\0', StringComparison.Ordinal)) return name;
        return $"{name[..Math.Min(name.Length, 64)].Replace('\0', ' ')}... {Convert.ToHexString(SHA256.HashData(bytes))}";
    }
}
