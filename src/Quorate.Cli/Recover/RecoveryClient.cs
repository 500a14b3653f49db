using System.Collections.Concurrent;
using System.Diagnostics;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Http;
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
        var call = new Call(request with { ClusterName = _clusterName, Run = _run, Key = _keys.GetValueOrDefault(address) });
        _loop.Post(() => call.Connect(_network, address));
        if (await Task.WhenAny(call.Outcome, Task.Delay(s_callTimeout)) != call.Outcome)
            _loop.Post(call.TimeOut);
        var outcome = await call.Outcome;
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

    private sealed class Call(RecoveryRequest request) : IConnectionOwner
    {
        private readonly TaskCompletionSource<(RecoveryReply?, CloseReason)> _outcome = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private Connection? _connection;
        private bool _isConnected;

        public Task<(RecoveryReply? Reply, CloseReason Failure)> Outcome => _outcome.Task;

        public void Connect(INetwork network, string address)
        {
            try
            {
                _connection = network.Connect(address, this);
            }
            catch (NetworkException failure)
            {
                _outcome.SetResult((null, failure.Reason));
            }
        }

        public void TimeOut()
        {
            if (_outcome.TrySetResult((null, _isConnected ? new(CloseKind.Unresponsive, "it does not respond") : CloseReason.NoAnswer)))
                _connection!.Abort();
        }

        public void OnConnected(Connection connection)
        {
            (_connection, _isConnected) = (connection, true);
            RecoveryFrames.Send(connection, request, RecoveryJson.Default.RecoveryRequest);
        }

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            if (!RecoveryFrames.TryRead(bytes, RecoveryJson.Default.RecoveryReply, out var reply))
                return 0;
            _outcome.TrySetResult((reply, CloseReason.Other("it sent unrecognized data")));
            connection.Close();
            return bytes.Length;
        }

        public void OnClosed(Connection connection, CloseReason reason) => _outcome.TrySetResult((null, reason));
    }
}
