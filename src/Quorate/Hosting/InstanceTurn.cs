using Quorate.Runtime.Joining;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>Drives an instance on the event loop: as a candidate until it has an id, and then through its member's turn.</summary>
/// <param name="startMember">Opens and starts the member.</param>
internal sealed class InstanceTurn(Instance instance, Func<MemberTurn> startMember, Action stopLoop) : IPollable
{
    private MemberTurn? _member;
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
        if (instance.Lifecycle.MustEnd)
        {
            stopLoop();
            return Instant.Never; // it must not take a seat in its last turn
        }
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
