using Quorate.Runtime;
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

    private readonly Queue<LifecycleInput> _inputs = new();
    private long _nextResolve;
    private bool _startsAgain;

    public required JoinSettings Settings { get; set; }

    /// <inheritdoc cref="Discovery.Backup"/>
    public string Backup { get; set; } = "";

    public override bool Alive => Instance is not null;

    public bool IsMember => base.Alive;

    public bool Serves => IsMember && Member.Serving;

    public bool IsReady => Serves ? Member.HasCaughtUp : !IsMember && Instance is { Candidacy.IsStandby: true };

    /// <summary>Gets a value indicating whether it was told to stop.</summary>
    public bool IsStopping => StoppingSince != Instant.Never;

    public long StoppingSince { get; private set; } = Instant.Never;

    /// <summary>Gets the time at which the present instance started.</summary>
    public long InstanceSince { get; private set; }

    /// <summary>Gets the time at which its member started.</summary>
    public long MemberSince { get; private set; }

    /// <summary>Gets or sets the writer of the backups of its departures.</summary>
    public IDepartureBackups? Backups
    {
        get;
        set
        {
            field = value;
            Instance?.Backups = value;
        }
    }

    /// <summary>Gets the failure with which its last process has exited, if any.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Stops gracefully, as on SIGTERM without an application, or when the application has stopped.</summary>
    public void Stop() => BeginStop(LifecycleInput.ApplicationEnded);

    /// <summary>Begins the stop of an application, which needs the cluster until <see cref="Stop"/>.</summary>
    public void Drain() => BeginStop(LifecycleInput.StopBegan);

    /// <summary>Passes an input to the lifecycle. A member gets it in its next turn.</summary>
    public void Send(LifecycleInput input)
    {
        _inputs.Enqueue(input);
        if (Alive && !IsMember)
            Deliver();
        WakeAfter(1);
    }

    /// <summary>Ends the instance, and does what the lifecycle decides.</summary>
    public void EndInstance()
    {
        (_startsAgain, Failure) = Lifecycle.End(null);
        var last = Instance!.Access.Entry;
        Kill();
        if (!_startsAgain)
            return;
        Start();
        if (Lifecycle.Stage == StopStage.Draining && last is not null)
            Instance.Access.Continue(last, Now.Micros);
    }

    protected override void Boot()
    {
        if (!_startsAgain)
        {
            (Lifecycle, StoppingSince, Failure) = (new(), Instant.Never, null);
            _inputs.Clear();
        }
        if (!Network.Powered)
            Network.PowerOn();
        var settings = Settings with { Address = PeerAddress, ListenAddress = PeerAddress };
        Instance = new Instance(settings, Lifecycle, JoinDirectory.Open(Disk, Storage, Seed), Network, this, Now) { Backups = Backups };
        (_startsAgain, _nextResolve, InstanceSince) = (false, 0, fleet.Schedule.NowMicros);
        if (Instance is { Id.IsNone: false, IsSuspended: false })
            StartOwnMember();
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
        Deliver();
        if (IsMember)
            base.Turn();
        else if (Alive)
            CandidateTurn();
    }

    private void StartOwnMember()
    {
        MemberSince = fleet.Schedule.NowMicros;
        StartMember();
        SeeDirectory();
    }

    private void BeginStop(LifecycleInput input)
    {
        StoppingSince = Math.Min(StoppingSince, fleet.Schedule.NowMicros);
        if (Settings.IsDisposable)
            _inputs.Enqueue(LifecycleInput.DiskWillNotReturn);
        Send(input);
    }

    private void Deliver()
    {
        while (_inputs.TryDequeue(out var input))
            Lifecycle.Accept(input);
        if (IsMember)
            RetireIfDue();
        else if (Lifecycle.MustEnd)
            EndInstance();
    }

    private void CandidateTurn()
    {
        Network.Dispatch();
        Instance!.Poll(Now);
        Network.Collect();
        if (Instance is { Id.IsNone: false, IsSuspended: false })
        {
            fleet.OnAdmitted(this);
            if (Alive)
                StartOwnMember();
        }
        else
            WakeAt(Clock.WorldOf(Instance.NextWake) + 1);
    }
}
