using System.Collections.Concurrent;
using System.Diagnostics;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.PeerCalls;
using Quorate.Recovery;
using Quorate.Transport.Sockets;

namespace Quorate.Cli.Recover;

/// <summary>Sends the recovery command's requests to peer ports, with a member's credential or the operator's key (joining.md §8).</summary>
internal sealed class RecoveryClient : IPollable, IDisposable
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long an instance may fail to answer. It closes its port while it is suspended or resumed.</summary>
    private static readonly TimeSpan s_outageTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(200);

    private readonly long _run = Random.Shared.NextInt64();
    private readonly ConcurrentDictionary<string, string> _keys = [];
    private readonly string _clusterName;
    private readonly INetwork _network;
    private readonly EventLoop _loop;

    public RecoveryClient(QuorateOptions options)
    {
        var log = new WarningLog();
        var tls = MemberTls.Open(options, log);
        var sockets = SocketNetwork.ForThisPlatform(log);
        (_clusterName, _network) = (options.ClusterName, tls?.ForMembers(sockets) ?? (INetwork)sockets);
        _loop = new EventLoop(sockets, this, log) { IsStarting = true };
        _loop.Start();
    }

    /// <summary>Sends a request once. Returns the reply, or null and the reason why there is none.</summary>
    public async Task<(RecoveryReply? Reply, CloseReason Failure)> TryCallAsync(string address, RecoveryRequest request)
    {
        var call = new OutgoingCall<RecoveryRequest, RecoveryReply>(
            RecoveryCall.Protocol,
            request with
            {
                ClusterName = _clusterName,
                Run = _run,
                Key = _keys.GetValueOrDefault(address),
            }
        );
        var outcome = await call.RunAsync(_loop.Post, () => _network, address, s_callTimeout);
        return outcome.Reply?.KeyFile is { } file && OperatorKey.ReadRequested(file) is { } key && _keys.TryAdd(address, key)
            ? await TryCallAsync(address, request)
            : outcome;
    }

    /// <summary>Repeats a request until it is done.</summary>
    /// <exception cref="CommandException">The instance refuses, or does not answer.</exception>
    public async Task<RecoveryReply> CallAsync(string address, RecoveryRequest request, CancellationToken cancellationToken = default)
    {
        for (var outage = Stopwatch.StartNew(); ; await Task.Delay(s_retryInterval, cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (reply, failure) = await TryCallAsync(address, request);
            if (reply?.Error is not null || (reply is null && outage.Elapsed >= s_outageTimeout))
                throw new CommandException($"{address}: {reply?.Error ?? failure.Summary}", 1);
            if (reply is { IsPending: false })
                return reply;
            if (reply is not null)
                outage.Restart();
        }
    }

    public void Dispose() => _loop.Dispose();

    void IPollable.BeginTurn(Instant now)
    {
        // The calls have their own timers.
    }

    long IPollable.Poll(Instant now) => Instant.Never;
}
