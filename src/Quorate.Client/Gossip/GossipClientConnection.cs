using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Runs the <see cref="GossipCore"/> of one group on a client loop, and lets any thread send requests through it. It ends after an
/// exception, or after a session timeout without a call or a socket. The next call then creates another.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The loop's thread disposes the network when the connection ends.")]
internal sealed class GossipClientConnection : ILoopClient
{
    private readonly ConnectedClient _client;
    private readonly string _group;
    private readonly ConcurrentQueue<Action> _posted = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _ending = new();
    private readonly ClientNetwork _network;
    private readonly GossipCore _core;
    private readonly ClientLoop _loop;
    private volatile bool _hasEnded;
    private volatile Exception? _failure;

    /// <summary>The number of calls, beginning with its creator's. It is negative once the connection accepts no more.</summary>
    private int _uses = 1;

    private long _endAt = Instant.Never;
    private bool _isReady;

    public GossipClientConnection(ConnectedClient client, QuorateClientOptions options, ClientSettings settings, string group)
    {
        _client = client;
        _group = group;
        _network = new ClientNetwork(Post, options.Tls);
        _core = new GossipCore(options.WrapNetwork?.Invoke(_network, Post) ?? _network, settings, group);
        _loop = ClientLoop.Reserve();
        _loop.Join(this);
    }

    public bool HasEnded => _ended.Task.IsCompleted;

    /// <summary>Keeps the connection until <see cref="EndUse"/>. Returns false if it is ending.</summary>
    public bool TryUse() => _failure is null && Interlocked.Increment(ref _uses) > 0;

    public void EndUse() => Interlocked.Decrement(ref _uses);

    /// <summary>
    /// Sends a request and returns its response, or throws for any code but Done. A request that is part of a watch ignores the operation
    /// timeout, and with a token it waits through outages.
    /// </summary>
    public async Task<byte[]> SendAsync(GossipFrame kind, byte[] arguments, bool isWatching, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (1 + 2 * sizeof(long) + arguments.Length is > TypedFrames.MaxBytes and var bytes)
            throw new InvalidOperationException($"The request has {bytes} bytes. A gossip value must be smaller than 1 MiB.");
        var timeout = isWatching ? null : _client.OperationTimeout;
        var call = new Request(this, kind, arguments)
        {
            WaitsIndefinitely = isWatching ? cancellationToken.CanBeCanceled : timeout is not null,
        };
        Post(() => _core.Submit(call));
        using var deadline = Deadline.After(timeout);
        using var expiring = deadline?.Token.UnsafeRegister(_ => Post(() => call.Expire(timeout!.Value)), null);
        using var canceling = cancellationToken.UnsafeRegister((_, token) => Post(() => call.Cancel(token)), null);
        await Task.WhenAny(call.Answer, _ended.Task).ConfigureAwait(false);
        if (_failure is { } failure)
            call.Interrupt(failure);
        return await call.Answer.ConfigureAwait(false);
    }

    public Task CloseAsync()
    {
        Post(_core.Close);
        return _ended.Task;
    }

    long ILoopClient.PrepareWait(PolledSockets sockets) =>
        _network.PrepareWait(sockets) && _failure is null ? Math.Min(_core.NextWake, _endAt) : 0;

    void ILoopClient.Receive(Instant now, PolledSockets sockets) => _isReady = _network.IsReady(sockets);

    void ILoopClient.Fail(Exception broken) => _failure = broken;

    void ILoopClient.Process(Instant now)
    {
        if (_failure is not null || (_endAt <= now.Micros && Interlocked.CompareExchange(ref _uses, int.MinValue, 0) == 0))
            End();
        else if (_isReady || Math.Min(_core.NextWake, _endAt) <= now.Micros || !_posted.IsEmpty)
            Turn(now);
    }

    private void Turn(Instant now)
    {
        _core.BeginTurn(now);
        _network.Read();
        RunPosted();
        _core.Poll(now);
        _network.Flush();
        _endAt = _core.IsReplaceable ? now.Micros + _client.TimeoutMicros : Instant.Never;
        if (_core.IsClosed)
            End();
    }

    /// <summary>Runs work exactly once: on the loop's thread, or after the end on the calling thread against the closed core.</summary>
    private void Post(Action work)
    {
        _posted.Enqueue(work);
        _loop.OnWorkPosted();
        if (!_hasEnded)
            return;
        lock (_ending)
            RunPosted();
    }

    private void RunPosted()
    {
        while (_failure is null && _posted.TryDequeue(out var work))
            work();
    }

    private void End()
    {
        lock (_ending)
        {
            _hasEnded = true;
            Interlocked.MemoryBarrier(); // either Post sees the end, or its work is seen here
            RunPosted();
        }
        _network.Dispose();
        _ended.TrySetResult();
    }

    private Exception Unavailable(string reason, TimeSpan waited) =>
        _core.IsClosed ? ConnectedClient.Closed() : _client.NoAnswer($"the group \"{_group}\"", waited, reason);

    /// <summary>A gossip request and the task that its caller awaits.</summary>
    private sealed class Request(GossipClientConnection owner, GossipFrame kind, byte[] arguments) : GossipCall(kind, arguments)
    {
        private readonly TaskCompletionSource<byte[]> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<byte[]> Answer => _answer.Task;

        public void Cancel(CancellationToken cancellationToken)
        {
            owner._core.Cancel(this);
            _answer.TrySetCanceled(cancellationToken);
        }

        public void Interrupt(Exception failure)
        {
            if (MayRepeat)
                _answer.TrySetException(ClientShortage.Interrupted(failure));
            else
                OnOutcomeUnknown("the client was interrupted because " + ClientShortage.Describe(failure));
        }

        public void Expire(TimeSpan timeout)
        {
            if (owner._core.Cancel(this) && !MayRepeat)
                OnOutcomeUnknown("the operation timeout passed");
            else
                _answer.TrySetException(owner.Unavailable(owner._core.LastError, timeout));
        }

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
        {
            if (code == AnswerCode.Done)
                _answer.TrySetResult(rest.Bytes(rest.Remaining).ToArray());
            else
                _answer.TrySetException(RefusalOf(code, rest.Text()));
        }

        protected internal override void OnUnavailable(string reason) =>
            _answer.TrySetException(owner.Unavailable(reason, owner._client.SessionTimeout));

        protected internal override void OnOutcomeUnknown(string reason) =>
            _answer.TrySetException(
                new QuorateOutcomeUnknownException(
                    Kind == GossipFrame.Add
                        ? $"The addition was not answered: {reason}. The amount was added once or not at all."
                        : $"The write to the group \"{owner._group}\" was not answered: {reason}. It was applied once or not at all."
                )
            );

        private static Exception RefusalOf(AnswerCode code, string reason) =>
            code switch
            {
                AnswerCode.NotAllowed => RefusalTexts.NotAllowed(reason),
                AnswerCode.NoRoom => CapacityErrors.Of(reason),
                AnswerCode.No => new QuorateException(reason),
                _ => new InvalidOperationException(RefusalTexts.Reword(reason)),
            };
    }
}
