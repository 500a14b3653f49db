using System.Reflection;
using System.Security.Cryptography;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>The parts of the client that hosting and health checks use.</summary>
internal sealed partial class ConnectedClient
{
    public const int MaxNameBytes = PrimitiveRequest.MaxNameBytes;

    private static readonly TimeSpan s_firstConnection = TimeSpan.FromSeconds(1);

    /// <summary>The product version, such as 0.1.0, without build metadata.</summary>
    private static readonly string s_version = (
        typeof(QuorateClient).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0"
    ).Split('+')[0];

    /// <summary>Gets an embedded member that exists only for this client, and is disposed with it.</summary>
    public IAsyncDisposable? Member { get; init; }

    /// <summary>Creates the membership record of a new client, with a random id.</summary>
    public static Presence NewPresence() =>
        new(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1UL << 63, s_version);

    /// <summary>
    /// Returns null while the client has a session, or otherwise the error that a call would get. A client without one gets a moment to
    /// connect, because a health check may have created it just now.
    /// </summary>
    public async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        var wait = s_firstConnection - TimeSpan.FromMicroseconds(Root.UnservedMicros);
        if (wait > TimeSpan.Zero && !Root.Core.IsServed)
            await ConnectAsync(CancellationToken.None)
                .WaitAsync(wait, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var answer = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Root.Deliver(root =>
            answer.TrySetResult(
                root.Core is { LostAt: not Instant.Never, IsClosed: false }
                    ? null
                    : DefaultGroup.PartitionOf(Name).TimedOut("", TimeSpan.FromMicroseconds(root.UnservedMicros)).Message
            )
        );
        return await answer.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
