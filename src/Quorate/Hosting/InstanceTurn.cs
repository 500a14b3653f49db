using Quorate.Runtime.Joining;
using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>Drives an instance on the event loop: as a candidate until it has an id, and then through its member's turn.</summary>
/// <param name="startMember">Opens and starts the member.</param>
internal sealed class InstanceTurn(Instance instance, Func<MemberTurn> startMember) : IPollable
{
    private MemberTurn? _member;
    private bool _isStopped;
    private volatile Candidacy? _candidacy = instance.Candidacy;
    private long _polledAt = BootClock.Micros();

    public Instance Instance => instance;

    /// <summary>Gets what the candidate is doing, or <see langword="null"/> once it is a member. Thread-safe.</summary>
    public Candidacy? Candidacy => _candidacy;

    /// <summary>Gets the time of the candidate's last turn. Thread-safe.</summary>
    public long PolledAt => Volatile.Read(ref _polledAt);

    public long MeteredWork => _member?.MeteredWork ?? 0;

    /// <summary>Raised on the event loop while the instance is a standby.</summary>
    public Action? StoodBy { get; init; }

    /// <summary>Starts the member if the instance has an id, and returns whether there is a member.</summary>
    public bool TryStartMember()
    {
        if (_member is null && !instance.Id.IsNone && !instance.IsSuspended)
            (_member, _candidacy) = (startMember(), null);
        return _member is not null;
    }

    /// <summary>Begins a graceful stop. A candidate holds nothing, so its loop ends at once.</summary>
    /// <param name="isForGood">Whether the member does not return with its disk, and therefore departs first.</param>
    public void Stop(EventLoop loop, bool isForGood)
    {
        _isStopped = _member is null;
        if (isForGood)
            instance.Managed?.Depart();
        if (_member is null)
            loop.Stop();
        else
            _member.Retire();
    }

    public void BeginTurn(Instant now)
    {
        if (_member is null)
            instance.BeginTurn(now);
        else
            _member.BeginTurn(now);
    }

    public long Poll(Instant now)
    {
        if (_member is not null)
            return _member.Poll(now);
        if (_isStopped)
            return Instant.Never; // it must not take a seat in its last turn
        instance.Poll(now);
        if (TryStartMember())
            return now.Micros;
        _candidacy = instance.Candidacy;
        Volatile.Write(ref _polledAt, now.Micros);
        if (_candidacy.IsStandby)
            StoodBy?.Invoke();
        return instance.NextWake;
    }
}
