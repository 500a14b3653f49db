using System.Reflection;
using System.Security.Cryptography;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>What a host wants of its client beside the primitives.</summary>
internal sealed partial class ConnectedClient
{
    public const int MostNameBytes = SpaceRequest.MaxNameBytes;

    private static readonly TimeSpan s_firstConnection = TimeSpan.FromSeconds(1);

    /// <summary>As 0.1.0, without what the build appends.</summary>
    private static readonly string s_version = (typeof(QuorateClient).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0").Split('+')[0];

    /// <summary>A member that is there for this client only, and ends with it.</summary>
    public IAsyncDisposable? Member { get; init; }

    /// <summary>What others are told of a client that starts: nobody else has its number.</summary>
    public static Presence NewPresence()
    {
        Span<byte> drawn = stackalloc byte[8];
        RandomNumberGenerator.Fill(drawn);
        return new Presence(BitConverter.ToUInt64(drawn) | 1UL << 63, s_version);
    }

    /// <summary>
    /// Returns null while the client has a session, or otherwise what a caller would be told. A client without one gets a moment to
    /// connect, because a health check may have created it just now.
    /// </summary>
    public async Task<string?> FindTroubleAsync(CancellationToken cancellationToken)
    {
        var wait = s_firstConnection - TimeSpan.FromMicroseconds(Thread.UnservedMicros);
        if (wait > TimeSpan.Zero && !Thread.Core.IsServed)
            await ConnectAsync(CancellationToken.None).WaitAsync(wait, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var answer = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Thread.Deliver(root => answer.TrySetResult(root.Core is { LostAt: not Instant.Never, IsClosed: false } ? null
            : Own.Of(Name).TimedOut("", TimeSpan.FromMicroseconds(root.UnservedMicros)).Message));
        return await answer.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
