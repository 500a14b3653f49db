using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>
/// Runs the <see cref="ClientCore"/> of one partition on a client loop. Only the loop's thread polls the core and uses the socket; callers
/// post work and never block on it. Pings, grants and losses do not need the thread pool, so they continue while it is exhausted.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The thread itself disposes what it uses when it ends.")]
internal sealed class PartitionSession : ILoopClient
{
    /// <summary>How long a release waits for the cluster's confirmation.</summary>
    private const long LeaveMicros = 1_000_000;

    private readonly ConcurrentQueue<Action<PartitionSession>> _posted = new();
    private readonly Queue<(long Until, TaskCompletionSource Left)> _leaving = new();
    private readonly ClientNetwork _network;
    private readonly IEventLog _log;
    private readonly ClientLoop _loop;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Held while it ends, and by any thread that runs late work afterwards.</summary>
    private readonly Lock _ending = new();

    private readonly Queue<Action> _whenEnded = new();
    private Lease _lease = new(0);
    private long _session, _unservedSince = ClientClock.Micros();
    private volatile Exception? _failure;
    private volatile bool _hasEnded;
    private bool _isTurning;

    /// <summary>Creates the session and joins a loop. <paramref name="through"/> may wrap the network.</summary>
    public PartitionSession(ClientSettings settings, IEventLog log, SslClientAuthenticationOptions? tls = null,
        Func<INetwork, Action<Action>, INetwork>? through = null)
    {
        _log = log;
        Partition = settings.Partition;
        _network = new ClientNetwork(Post, tls);
        Core = new ClientCore(through?.Invoke(_network, Post) ?? _network, settings, log);
        _loop = ClientLoop.Reserve();
        _loop.Join(this);
    }

    /// <summary>Gets the core. Used only on the client's thread.</summary>
    public ClientCore Core { get; }

    /// <summary>Gets the partition's number, which is 0 for the root.</summary>
    public int Partition { get; }

    /// <summary>Gets or sets whether the partition's group is partitioned by key. It is set before any call can use the session.</summary>
    public bool IsByKey { get; set; }

    /// <summary>Gets the lease that covers the grants of this turn. Used only on the client's thread.</summary>
    public Lease Lease
    {
        get
        {
            Renew();
            return _lease;
        }
    }

    /// <summary>Gets the microseconds for which no member has served this connection, or 0 while one does. Any thread may ask.</summary>
    public long UnservedMicros => Volatile.Read(ref _unservedSince) is not Instant.Never and var since ? ClientClock.Micros() - since : 0;

    /// <summary>Gets a task that completes when the client was disposed or has failed.</summary>
    public Task Ended => _ended.Task;

    public Exception? Failure => _failure;

    /// <summary>Posts work for the next turn from any thread. Returns false if the session has ended.</summary>
    public bool TryPost(Action<PartitionSession> work)
    {
        if (_hasEnded) return false;
        _posted.Enqueue(work);
        _loop.OnWorkPosted();
        return !_hasEnded;
    }

    /// <summary>Posts work that runs exactly once. If this thread has ended, the calling thread runs it against the closed core.</summary>
    public void Deliver(Action<PartitionSession> work)
    {
        _posted.Enqueue(work);
        _loop.OnWorkPosted();
        if (_hasEnded) Drain();
    }

    /// <summary>Queues an action that runs when this thread has ended. Only posted work and the core may call it.</summary>
    public void WhenEnded(Action action) => _whenEnded.Enqueue(action);

    /// <summary>Returns when all posted work and all actions of <see cref="WhenEnded"/> have run. Requires <see cref="HasEnded"/>.</summary>
    public void Drain()
    {
        lock (_ending)
        {
            RunPosted();
            while (_whenEnded.TryDequeue(out var action)) action();
        }
    }

    /// <summary>Resumes a caller in the thread pool once this turn's input has been read. Called only on the client's thread.</summary>
    public void ResumeCaller(IThreadPoolWorkItem call) => _loop.ResumeCaller(call);

    /// <summary>Leaves a wait queue, and completes <paramref name="left"/> when the cluster confirms or is unreachable.</summary>
    public void LeaveAndNotify(Waiter waiter, TaskCompletionSource left)
    {
        Core.Waiters.Leave(waiter);
        if (waiter.State == WaiterState.Out) left.TrySetResult();
        else _leaving.Enqueue((ClientClock.Micros() + LeaveMicros, left));
    }

    /// <summary>Removes a registered row, and completes <paramref name="gone"/> when the cluster confirms or is unreachable.</summary>
    public void UnregisterAndNotify(Registration registration, TaskCompletionSource gone)
    {
        Core.Registrations.Unregister(registration);
        _leaving.Enqueue((ClientClock.Micros() + LeaveMicros, gone));
    }

    private void Post(Action work) => TryPost(_ => work());

    public bool HasEnded => _hasEnded;

    public long PrepareWait(PolledSockets sockets)
    {
        if (!_network.PrepareWait(sockets)) return 0;
        return Math.Min(Core.NextWake, _leaving.TryPeek(out var first) ? first.Until : Instant.Never);
    }

    public void Receive(Instant now, PolledSockets sockets)
    {
        bool isReady = _network.IsReady(sockets);
        _isTurning = isReady || Core.NextWake <= now.Micros || (_leaving.TryPeek(out var first) && first.Until <= now.Micros);
        if (_isTurning) Try(now, static (client, at) => client.BeginTurn(at));
    }

    public void Process(Instant now)
    {
        if (_hasEnded || (!_isTurning && _posted.IsEmpty)) return;
        Try(now, static (client, at) => client.EndTurn(at));
        if (Core.IsStopped || _failure is not null) End();
    }

    private void BeginTurn(Instant now)
    {
        Core.BeginTurn(now);
        _network.Read();
    }

    private void EndTurn(Instant now)
    {
        if (!_isTurning) BeginTurn(now);
        RunPosted();
        Core.Poll(now);
        if (!Renew()) Core.LoseSession("the session timeout elapsed");
        _network.Flush();
        Volatile.Write(ref _unservedSince, Core.IsServed ? Instant.Never : Math.Min(_unservedSince, now.Micros));
        NotifyLeft(now.Micros);
    }

    private void Try(Instant now, Action<PartitionSession, Instant> half)
    {
        if (_failure is not null) return;
        try
        {
            half(this, now);
        }
        catch (Exception broken)
        {
            // All internal exceptions end here. Every grant counts as lost, and callers receive the reason.
            _failure = broken;
            _log.Log(LogEvent.ClientLost, 3, "the client stopped because of an internal error; please report it: " + broken);
            NotifyAll();
        }
    }

    private void End()
    {
        lock (_ending)
        {
            _hasEnded = true;
            Interlocked.MemoryBarrier(); // either Deliver sees the end, or its work is seen here
            _lease.End();
            Drain();
            NotifyLeft(Instant.Never);
        }
        _network.Dispose();
        _ended.TrySetResult();
    }

    /// <summary>Notifies all holders and waiters after an internal error, as far as the core still can.</summary>
    private void NotifyAll()
    {
        try
        {
            Core.Close();
        }
        catch (Exception again)
        {
            _log.Log(LogEvent.ClientLost, 3, "some callers could not be notified of the failure: " + again.Message);
        }
    }

    /// <summary>Publishes the session's expiry to other threads. Returns false if one of them has already found it expired.</summary>
    private bool Renew()
    {
        long until = Core.LostAt;
        if (until != Instant.Never && _session == Core.SessionId) return _lease.Extend(until);
        _lease.End();
        _session = 0; // a cluster that replaces this one may issue the same id again
        if (until != Instant.Never) (_session, _lease) = (Core.SessionId, new Lease(until));
        return true;
    }

    private void RunPosted()
    {
        while (_posted.TryDequeue(out var work)) work(this);
    }

    private void NotifyLeft(long now)
    {
        while (_leaving.TryPeek(out var first) && (first.Until <= now || first.Left.Task.IsCompleted || !Core.IsServed))
        {
            first.Left.TrySetResult();
            _leaving.Dequeue();
        }
    }
}
