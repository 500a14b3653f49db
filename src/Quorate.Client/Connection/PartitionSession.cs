using System.Collections.Concurrent;
using Quorate.Client.Core;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// Runs the <see cref="ClientCore"/> of one partition on a client loop. Only the loop's thread polls the core and uses the socket; callers
/// post work and never block on it. Pings, grants and losses do not need the thread pool, so they continue while it is exhausted.
/// </summary>
internal sealed class PartitionSession
{
    /// <summary>How long a release waits for the cluster's confirmation.</summary>
    public const long LeaveMicros = 1_000_000;

    private readonly ConcurrentQueue<Action<PartitionSession>> _posted = new();
    private readonly Queue<(long Until, TaskCompletionSource Left)> _leaving = new();
    private readonly ClientLog _log;
    private readonly SessionDriver _driver;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Held while it ends, and by any thread that runs late work afterwards.</summary>
    private readonly Lock _ending = new();

    private readonly Queue<Action> _whenEnded = new();
    private readonly OpenCalls _calls;

    /// <summary>The posted work that is running, until a restart no longer has to repeat it.</summary>
    private Action<PartitionSession>? _unfinished;

    private Lease _lease = new(0);
    private long _session;
    private long _unservedSince = BootClock.Micros();
    private Exception? _failure;
    private volatile bool _hasEnded;
    private bool _wasOutputFull;

    /// <summary>Creates the session and passes it to the client's driver. If the driver has ended, so does the session.</summary>
    public PartitionSession(ClientSettings settings, ClientLog log, SessionDriver driver)
    {
        _log = log;
        _driver = driver;
        _calls = new OpenCalls(this);
        Partition = settings.Partition;
        Core = new ClientCore(driver.Network, settings, log) { OnBroken = Fail };
        Core.RehearseLoss();
        if (driver.TryAdd(this))
            return;
        Core.Close();
        End();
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
    public long UnservedMicros => Volatile.Read(ref _unservedSince) is not Instant.Never and var since ? BootClock.Micros() - since : 0;

    /// <summary>Gets a task that completes when the client was disposed, or the partition is gone.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Gets the exception that has interrupted the session, until it has restarted. Used only on the client's thread.</summary>
    public Exception? Failure => _failure;

    /// <summary>Makes a call responsible for continuing after an exception. Posted work calls this before it changes anything.</summary>
    public void Track(IOpenCall call)
    {
        if (!_hasEnded)
            _calls.Add(call);
        _unfinished = null;
    }

    /// <summary>Creates the exception for a call that a restart has ended without an effect.</summary>
    public QuorateUnavailableException Interrupted() => ClientShortage.Interrupted(_failure!);

    /// <summary>Gives up the session from any thread, without allocating. It replaces a cleanup for which there is no memory.</summary>
    public void Abandon()
    {
        _lease.End();
        LossSignal.FireEnded();
    }

    /// <summary>Posts work for the next turn from any thread. Returns false if the session has ended.</summary>
    public bool TryPost(Action<PartitionSession> work)
    {
        if (_hasEnded)
            return false;
        _posted.Enqueue(work);
        _driver.OnWorkPosted();
        return !_hasEnded;
    }

    /// <summary>Posts work that runs exactly once. If this thread has ended, the calling thread runs it against the closed core.</summary>
    public void Deliver(Action<PartitionSession> work)
    {
        _posted.Enqueue(work);
        _driver.OnWorkPosted();
        if (_hasEnded)
            Drain();
    }

    /// <summary>Queues an action that runs when this thread has ended. Only posted work and the core may call it.</summary>
    public void WhenEnded(Action action) => _whenEnded.Enqueue(action);

    /// <summary>Returns when all posted work and all actions of <see cref="WhenEnded"/> have run. Requires <see cref="HasEnded"/>.</summary>
    public void Drain()
    {
        lock (_ending)
        {
            RunPosted();
            while (_whenEnded.TryDequeue(out var action))
                action();
        }
    }

    /// <inheritdoc cref="AnsweredCalls.Add"/>
    public void ResumeCaller(IThreadPoolWorkItem call, bool batchesRequests = false) => _driver.ResumeCaller(call, batchesRequests);

    /// <summary>Leaves a wait queue, and completes <paramref name="left"/> when the cluster confirms or is unreachable.</summary>
    public void LeaveAndNotify(Waiter waiter, TaskCompletionSource left)
    {
        Core.Waiters.Leave(waiter);
        if (waiter.State == WaiterState.Out)
            left.TrySetResult();
        else
            _leaving.Enqueue((BootClock.Micros() + LeaveMicros, left));
    }

    /// <summary>Removes a registered row, and completes <paramref name="gone"/> when the cluster confirms or is unreachable.</summary>
    public void UnregisterAndNotify(Registration registration, TaskCompletionSource gone)
    {
        Core.Registrations.Unregister(registration);
        _leaving.Enqueue((BootClock.Micros() + LeaveMicros, gone));
    }

    public bool HasEnded => _hasEnded;

    /// <summary>Gets whether a member serves the session. A move to its own member is no outage.</summary>
    private bool HasMember => Core.IsServed || Core.IsMoving;

    /// <summary>Gets the monotonic time, in microseconds, by which <see cref="Process"/> must be called.</summary>
    public long NextWake => Math.Min(Core.NextWake, _leaving.TryPeek(out var first) ? first.Until : Instant.Never);

    /// <summary>Starts a turn, before the sockets are read.</summary>
    public void BeginTurn(Instant now) => Try(now, static (session, at) => session.Core.BeginTurn(at));

    /// <summary>Runs posted and due work. <paramref name="wereSocketsReady"/> means that a full connection may have capacity now.</summary>
    public void Process(Instant now, bool wereSocketsReady)
    {
        if (_hasEnded)
            return;
        if (NextWake <= now.Micros || !_posted.IsEmpty || (wereSocketsReady && _wasOutputFull) || _driver.Network.HasNewConnection)
            Try(now, static (session, at) => session.EndTurn(at));
        if (_failure is not null)
            Restart(now); // at once, because the output may end within a frame
    }

    /// <summary>Ends the session if its core has stopped. Returns whether it did.</summary>
    public bool TryEnd()
    {
        if (!Core.IsStopped)
            return false;
        End();
        return true;
    }

    /// <summary>Reports every grant as lost after an internal exception, without allocating. The core is unusable until the restart.</summary>
    public void Fail(Exception broken)
    {
        _failure = broken;
        if (broken is not OutOfMemoryException)
            _unfinished = null; // it would throw again
        Volatile.Write(ref _unservedSince, Math.Min(_unservedSince, BootClock.Micros()));
        Abandon();
    }

    /// <summary>Continues with a new session after <see cref="Fail"/>. If this method throws, it can be repeated.</summary>
    public void Restart(Instant now)
    {
        if (!_hasEnded)
        {
            _log.Log(LogEvent.ClientLost, Severity.Error, "the client begins a new session because " + ClientShortage.Describe(_failure!));
            Core.Reset(now, "the client was interrupted", now.Micros + ClientShortage.RetryMicros);
            _calls.RestartAll();
            RuntimeWorkarounds.OnPoolFailure(_failure!); // the pool may have failed at any time during the shortage
        }
        _failure = null;
    }

    private void EndTurn(Instant now)
    {
        _unfinished?.Invoke(this);
        _unfinished = null;
        RunPosted();
        Core.Poll(now);
        if (!Renew())
            Core.LoseSession("the session timeout elapsed");
        _wasOutputFull = Core.IsOutputFull;
        Volatile.Write(ref _unservedSince, HasMember ? Instant.Never : Math.Min(_unservedSince, now.Micros));
        NotifyLeft(now.Micros);
        _calls.Sweep(now.Micros);
        _log.ReportDescriptors();
        if (Core.IsServed)
            GrantWork.AbandonInterrupted(now.Micros);
    }

    private void Try(Instant now, Action<PartitionSession, Instant> half)
    {
        if (_failure is not null)
            return;
        try
        {
            half(this, now);
        }
        catch (Exception broken) when (broken is not OutOfMemoryException)
        {
            Fail(broken);
        }
    }

    private void End()
    {
        Core.Stop(); // from here on other threads may use the core, so it must not hold a channel
        lock (_ending)
        {
            _hasEnded = true;
            Interlocked.MemoryBarrier(); // either Deliver sees the end, or its work is seen here
            _lease.End();
            _calls.Clear();
            Drain();
            NotifyLeft(Instant.Never);
        }
        _ended.TrySetResult();
    }

    /// <summary>Publishes the session's expiry to other threads. Returns false if one of them has already found it expired.</summary>
    private bool Renew()
    {
        long until = Core.LostAt;
        if (until != Instant.Never && _session == Core.SessionId)
            return _lease.Extend(until);
        _lease.End();
        _session = 0; // a cluster that replaces this one may issue the same id again
        if (until != Instant.Never)
        {
            _session = Core.SessionId;
            _lease = new Lease(until);
        }
        return true;
    }

    /// <summary>Runs posted work. Work for a stopped core waits for the end, so that its caller's next call is routed anew.</summary>
    private void RunPosted()
    {
        while ((_hasEnded || !Core.IsStopped) && _posted.TryDequeue(out var work))
        {
            _unfinished = work;
            work(this);
            _unfinished = null;
        }
    }

    private void NotifyLeft(long now)
    {
        while (_leaving.TryPeek(out var first) && (first.Until <= now || first.Left.Task.IsCompleted || !HasMember))
        {
            first.Left.TrySetResult();
            _leaving.Dequeue();
        }
    }
}
