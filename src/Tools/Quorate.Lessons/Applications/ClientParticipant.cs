using Quorate.Lessons.Runs;
using Quorate.Simulation.Served;

namespace Quorate.Lessons.Applications;

/// <summary>An application with the real client core. Each of its calls is an iterator that yields what it waits for.</summary>
internal abstract class ClientParticipant : SimulatedParticipant
{
    private readonly List<IEnumerator<Step>> _calls = [];
    private bool _isUp;

    protected ClientParticipant(SimulatedCluster simulation, string name)
        : base(simulation, name) => Caller = NewCaller();

    public override ParticipantKind Kind => ParticipantKind.Client;
    public override int Machine => Caller.Network.Number;
    public override bool IsUp => _isUp;

    protected ScriptedCaller Caller { get; private set; }
    protected bool IsBusy => _calls.Count > 0;

    /// <summary>Gets or sets whether the whole process is stopped, including the heartbeats of its session.</summary>
    protected bool IsPaused
    {
        get => Caller.PausedUntil == Instant.Never;
        set => Caller.PausedUntil = value ? Instant.Never : 0;
    }

    public override void Start()
    {
        _isUp = true;
        World.FollowLinks();
        Begin(Connect());
    }

    /// <summary>Ends the process without closing its sessions. The next one runs on a new machine.</summary>
    public override void Crash() =>
        World.Apply(() =>
        {
            (_isUp, IsPaused) = (false, true);
            _calls.Clear();
            Caller.Network.PowerCut();
            Caller = NewCaller();
        });

    /// <summary>Begins the call for an action, if that action is offered now.</summary>
    public override bool TryRun(string verb, Words words)
    {
        bool isOffered = OwnActions.Any(action => action.Split(' ')[0] == verb);
        if (isOffered)
            Run(verb, words);
        return isOffered;
    }

    public override void Continue()
    {
        if (IsPaused || !IsBusy)
            return;
        _calls.RemoveAll(RunsToEnd);
        Caller.WakeSoon();
    }

    protected virtual void Run(string verb, Words words) => throw words.Malformed();

    /// <summary>Opens the sessions of a new process.</summary>
    protected virtual IEnumerable<Step> Connect()
    {
        yield return () => Caller.CoreOf(0).IsServed;
    }

    /// <summary>Returns the addresses at which it first tries to reach a partition.</summary>
    protected virtual IReadOnlyList<string> ServersOf(int partition) => World.Addresses;

    protected void Begin(IEnumerable<Step> call) =>
        World.Apply(() =>
        {
            _calls.Add(call.GetEnumerator());
            Continue();
        });

    /// <summary>Shows a request, and waits until it has arrived.</summary>
    protected Step Send(Participant to, MessageContent request) => new Transmission(World, request, () => (this, to)).Poll;

    /// <summary>Shows a reply, and waits until it has arrived.</summary>
    protected Step Receive(Participant from, MessageContent reply) => new Transmission(World, reply, () => (from, this)).Poll;

    private static bool RunsToEnd(IEnumerator<Step> call)
    {
        while (call.Current is null || call.Current())
            if (!call.MoveNext())
                return true;
        return false;
    }

    private ScriptedCaller NewCaller() =>
        new(World.Fabric, World.Addresses, SimulatedCluster.NewClock(), Name, 1) { ServersOf = ServersOf };
}
