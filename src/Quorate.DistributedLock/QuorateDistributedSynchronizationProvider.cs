using System.Security.Cryptography;
using System.Text;
using Medallion.Threading;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate;

/// <summary>
/// Implements the provider interfaces of the DistributedLock library with Quorate. A lock from this provider is the same lock that
/// <see cref="QuorateGroup.GetLock"/> returns for the same name.
/// </summary>
/// <param name="client">The client that holds the locks.</param>
public sealed class QuorateDistributedSynchronizationProvider(QuorateClient client)
    : IDistributedLockProvider,
        IDistributedReaderWriterLockProvider,
        IDistributedSemaphoreProvider
{
    private readonly QuorateClient _client = client ?? throw new ArgumentNullException(nameof(client));

    /// <summary>Gets a distributed lock. This method does not contact the cluster.</summary>
    /// <param name="name">
    /// The name of the lock. If the name is empty, is too long or contains a null character, the provider replaces it with the start of the
    /// name plus a hash.
    /// </param>
    public IDistributedLock CreateLock(string name) => new AdaptedLock(_client.GetLock(Shorten(name)));

    /// <summary>Gets a distributed reader-writer lock. This method does not contact the cluster.</summary>
    /// <param name="name">
    /// The name of the lock. If the name is empty, is too long or contains a null character, the provider replaces it with the start of the
    /// name plus a hash.
    /// </param>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) =>
        new AdaptedReaderWriterLock(_client.GetReaderWriterLock(Shorten(name)));

    /// <summary>Gets a distributed semaphore. This method does not contact the cluster.</summary>
    /// <param name="name">
    /// The name of the semaphore. If the name is empty, is too long or contains a null character, the provider replaces it with the start
    /// of the name plus a hash.
    /// </param>
    /// <param name="maxCount">
    /// The maximum number of holders. If clients pass different values, the semaphore uses the value of the client that most recently
    /// requested a permit.
    /// </param>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) =>
        new AdaptedSemaphore(_client.GetSemaphore(Shorten(name), maxCount), maxCount);

    /// <summary>Replaces a name that the members would refuse: an empty one, a long one, or one with a null character.</summary>
    private static string Shorten(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        byte[] bytes = Encoding.UTF8.GetBytes(name);
        if (bytes.Length is > 0 and <= ConnectedClient.MaxNameBytes && !name.Contains('\0', StringComparison.Ordinal))
            return name;
        return $"{name[..Math.Min(name.Length, 64)].Replace('\0', ' ')}... {Convert.ToHexString(SHA256.HashData(bytes))}";
    }
}
