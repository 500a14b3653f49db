using System.Diagnostics.CodeAnalysis;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// The Lost token of one grant. From <see cref="Arm"/> on, it is canceled when the grant's time has passed, whatever the client's loop
/// does, and without a new thread or an allocation (hosts.md §1).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token may be read at any time, and its source has no timer.")]
internal sealed class LossSignal(ClientLog log) : ReservedWork
{
    /// <summary>The signals that are armed. Its lock also guards their fields.</summary>
    private static readonly LinkedList<ReservedWork> s_armed = new();

    /// <summary>The time before which no signal is due. Extending a lease does not update it, so a ping costs nothing here.</summary>
    private static long s_dueAt = Instant.Never;

    private readonly CancellationTokenSource _source = new();
    private Lease? _lease;
    private long _limit;
    private volatile bool _hasFired;
    private Action? _release;
    private LossSignal? _follower;
    private LossSignal? _leader;

    public CancellationToken Token => _source.Token;

    /// <summary>Gets whether the token is canceled or about to be.</summary>
    public bool HasFired => _hasFired;

    /// <summary>Fires the signals whose time has passed. Returns when the next one may be due.</summary>
    public static long FireDue(long now)
    {
        lock (s_armed)
        {
            if (s_dueAt <= now)
                FireEnded();
            return s_dueAt;
        }
    }

    /// <summary>Checks all signals now, for example because a lease has ended early.</summary>
    public static void FireEnded()
    {
        lock (s_armed)
        {
            long now = BootClock.Micros();
            s_dueAt = Instant.Never;
            for (var node = s_armed.First; node?.Value is LossSignal signal; )
            {
                node = node.Next;
                if (now < signal._limit && signal._lease!.IsAlive)
                    signal.Schedule();
                else
                    signal.Fire();
            }
        }
    }

    /// <summary>Makes the signal fire at the end of the lease, or at the limit on the <see cref="BootClock"/> if that is earlier.</summary>
    public void Arm(Lease lease, long limit)
    {
        lock (s_armed)
        {
            _lease = lease;
            s_armed.AddLast(Node);
            Limit(limit);
        }
    }

    public void Limit(long limit)
    {
        lock (s_armed)
        {
            _limit = limit;
            Schedule();
        }
    }

    /// <returns><see langword="false"/> if the signal is not armed.</returns>
    public bool Disarm()
    {
        lock (s_armed)
        {
            if (Node.List != s_armed)
                return false;
            s_armed.Remove(Node);
            return true;
        }
    }

    /// <summary>Fires an armed signal now.</summary>
    /// <param name="release">Releases a grant that is still held, after the token's callbacks have returned.</param>
    public void Fire(Action? release = null)
    {
        lock (s_armed)
        {
            if (!Disarm())
                return;
            _release = release;
            _hasFired = true;
            ClientThreads.Losses.Post(this);
            for (var follower = _follower; follower is not null; follower = follower._follower)
                ClientThreads.Losses.Post(follower);
            if (release is null)
                Telemetry.Lost();
        }
    }

    /// <summary>Creates another token, which is canceled right after the first. The callbacks of one cannot delay the other.</summary>
    public CancellationToken CreateSeparateToken()
    {
        var created = new LossSignal(log) { _leader = this };
        lock (s_armed)
        {
            (created._follower, _follower) = (_follower, created);
            return _hasFired ? Token : created.Token;
        }
    }

    public override void Run()
    {
        while (_leader is { Token.IsCancellationRequested: false })
            Thread.Yield(); // another thread has already taken it
        while (!_source.IsCancellationRequested)
            Cancel(); // while no thread can start, tiered compilation can make a call throw before it has done anything
        _release?.Invoke();
    }

    private void Cancel()
    {
        try
        {
            _source.Cancel();
        }
        catch (Exception thrown)
        {
            RuntimeWorkarounds.OnPoolFailure(thrown);
            log.Log(
                LogEvent.ClientLost,
                Severity.Warning,
                "a callback on a grant's Lost token threw an exception: ",
                thrown.InnerException ?? thrown
            );
        }
    }

    private void Schedule()
    {
        long dueAt = Math.Max(0, Math.Min(_lease!.Until, _limit));
        if (dueAt < s_dueAt)
            Watchdog.Alarm.CheckBy(s_dueAt = dueAt);
    }
}
