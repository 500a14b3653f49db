using Quorate.Lessons.Runs;
using Quorate.Simulation;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;

namespace Quorate.Lessons.Applications;

/// <summary>Runs complete members in the simulator, on the clock and with the broken links of a run.</summary>
internal sealed class SimulatedCluster : IMemberWorld
{
    private const long TickMicros = 50_000;
    private const long SliceMicros = 1_000;
    private const long SetupMicros = 30_000_000;

    /// <summary>The slices that the members get after each action, which suffice for a request and its reply.</summary>
    private const int SlicesPerMoment = 5;

    private readonly Dictionary<int, DigestChecker> _digests = [];
    private Prng _seeds;

    /// <summary>The simulated time minus the run's time, because the setup happens before the run.</summary>
    private long _lead;

    public SimulatedCluster(Cluster cluster, ScriptHeader header)
    {
        Cluster = cluster;
        _seeds = new Prng((ulong)header.Seed);
        Fabric = new SimFabric(Schedule, 1, new Trace(null)) { Usual = new Delay(50, 1), Chop = 0 };
        Members = [.. Enumerable.Range(1, header.Members).Select(NewMember)];
        Array.ForEach(Members, static member => member.Start());
        SetUpUntil(() => Array.TrueForAll(Members, static member => member.Member is { Host: not null, Sessions.Serving: true }));
        cluster.Network.LinksChanged = FollowLinks;
    }

    public Cluster Cluster { get; }
    public SimMember[] Members { get; }
    public string[] Addresses => [.. Members.Select(static member => member.ClientAddress)];

    /// <summary>Gets the time of the run at which the simulation continues if nothing else happens.</summary>
    public long NextTick => Schedule.NowMicros - _lead + TickMicros;

    public Schedule Schedule { get; } = new();
    public SimFabric Fabric { get; }
    public DigestChecker Digests => DigestsOf(0);
    public long SnapshotBytes => 10_000_000;
    public long TrailingBytes => 0;

    private IEnumerable<SimulatedParticipant> Running => Cluster.Participants.OfType<SimulatedParticipant>().Where(static p => p.IsUp);

    public static SimClock NewClock() => new(1_000_000, 0, 1_700_000_000_000);

    /// <summary>Runs the simulation until a condition holds. The clock of the run does not advance.</summary>
    public void SetUpUntil(Func<bool> condition)
    {
        for (long deadline = Schedule.NowMicros + SetupMicros; !condition(); Schedule.RunFor(SliceMicros))
            if (Schedule.NowMicros > deadline)
                throw new InvalidOperationException("The simulated members of the lesson did not become ready.");
        _lead = Schedule.NowMicros - Cluster.Micros;
    }

    /// <summary>Applies a change at the current time of the run, and lets members and clients react for a moment.</summary>
    public void Apply(Action change)
    {
        Schedule.RunUntil(Cluster.Micros + _lead);
        change();
        for (int slice = 0; slice < SlicesPerMoment; slice++)
        {
            Schedule.RunFor(SliceMicros);
            Cluster.AdvanceTo(Schedule.NowMicros - _lead);
            foreach (var participant in Running)
                participant.Continue();
        }
    }

    public void Tick() => Apply(static () => { });

    /// <summary>Blocks the traffic between the machines of all participants that the run has separated.</summary>
    public void FollowLinks() =>
        Apply(() =>
        {
            Fabric.Heal();
            SimulatedParticipant[] all = [.. Cluster.Participants.OfType<SimulatedParticipant>()];
            foreach (var from in all)
            foreach (var to in all.Where(to => to.Machine != from.Machine && !Cluster.Network.IsLinked(from, to)))
                Fabric.Block(from.Machine, to.Machine);
        });

    public DigestChecker DigestsOf(int partition) => _digests.TryGetValue(partition, out var known) ? known : _digests[partition] = new();

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) =>
        [.. Members.Select(static listed => (new ReplicaId((byte)listed.Number), listed.PeerAddress))];

    public void OnLogged(SimMember member, Severity level, string text) { }

    public void OnTurn(SimMember member) { }

    public void OnStopped(SimMember member) => member.Kill();

    private SimMember NewMember(int number)
    {
        var disk = new SimDisk(_seeds.Next()) { JournalMicros = (100, 100), BackgroundMicros = (1_000, 1_000) };
        return new SimMember(this, number, NewClock(), disk, _seeds.Next());
    }
}
