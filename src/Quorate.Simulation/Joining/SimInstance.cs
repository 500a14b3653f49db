using Quorate.Runtime.Joining;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Joining;

/// <summary>A machine that runs an instance, and hosts its member as production does.</summary>
internal sealed class SimInstance(Fleet fleet, int number, SimClock clock, SimDisk disk, ulong seed)
    : SimMember(fleet, number, clock, disk, seed)
{
    private const long ResolveMicros = 1_000_000;

    private long _nextResolve;

    public required JoinSettings Settings { get; set; }

    /// <inheritdoc cref="Discovery.Backup"/>
    public string Backup { get; set; } = "";

    public override bool Alive => Instance is not null;

    public bool IsMember => base.Alive;

    public bool Serves => IsMember && Member.Serving;

    public bool IsReady => Serves ? Member.HasCaughtUp : !IsMember && Instance is { Candidacy.IsStandby: true };

    /// <summary>Gets a value indicating whether it was told to stop.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>Stops gracefully, as on SIGTERM.</summary>
    public void Stop()
    {
        IsStopping = true;
        if (!IsMember)
            Kill();
        WakeAfter(1);
    }

    protected override void Boot()
    {
        if (!Network.Powered)
            Network.PowerOn();
        var settings = Settings with { Address = PeerAddress, ListenAddress = PeerAddress };
        Instance = new Instance(settings, JoinDirectory.Open(Disk, Storage, Seed), Network, this, Now);
        (IsStopping, _nextResolve) = (false, 0);
        if (!Instance.Id.IsNone)
            base.Boot();
        WakeAfter(0);
    }

    protected override void Forget(bool silent)
    {
        Instance = null;
        base.Forget(silent);
    }

    protected override void Turn()
    {
        Instance!.BeginTurn(Now);
        if (Now.Micros >= _nextResolve)
        {
            _nextResolve = Now.Micros + ResolveMicros;
            Instance.Discover(
                new([.. fleet.Discovery(this).Select(address => (address, fleet.Source))], Backup: Backup) { Notices = fleet.Notices }
            );
        }
        if (IsMember)
            MemberTurn();
        else
            CandidateTurn();
    }

    private void MemberTurn()
    {
        if (IsStopping && Settings.IsDisposable)
            Instance!.Managed!.Depart();
        if (IsStopping)
            Instance!.Stop.Advance(StopStage.Released);
        if (IsStopping && Instance!.Managed!.Departure.MayStop())
            Retire();
        base.Turn();
    }

    private void CandidateTurn()
    {
        Network.Dispatch();
        Instance!.Poll(Now);
        Network.Collect();
        if (!Instance.Id.IsNone)
        {
            fleet.OnAdmitted(this);
            if (Alive)
                base.Boot();
        }
        else
            WakeAt(Clock.WorldOf(Instance.NextWake) + 1);
    }
}
