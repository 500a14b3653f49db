using Quorate.Simulation.Faults;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Scale;

/// <summary>Injects crashes and network faults that heal by themselves. They may overlap, so partitions also lose their quorums.</summary>
internal sealed class ScaleFaults(ScaleCluster cluster, ulong seed)
{
    private static readonly FaultKind[] s_kinds =
    [
        FaultKind.Kill,
        FaultKind.PowerCut,
        FaultKind.Isolation,
        FaultKind.OneWay,
        FaultKind.Partition,
        FaultKind.ConnectionCut,
    ];

    private Prng _random = new(seed);
    private int _active;

    public FaultTally Tally { get; } = new();

    public bool IsPaused { get; set; }

    public bool IsHealed => _active == 0;

    public void Start() => cluster.Schedule.After(_random.Between(500_000, 6_000_000), () =>
        {
            var victim = _random.Chance(0.2) ? cluster.Leader : cluster.Members[(int)_random.Below(cluster.Members.Count)];
            if (!IsPaused && victim is { Alive: true })
                Inject(s_kinds[_random.Below(s_kinds.Length)], victim);
            Start();
        });

    private void Inject(FaultKind kind, SimMember victim)
    {
        long micros = _random.Between(100_000, 2_000_000);
        Tally.Struck(kind, 0);
        cluster.Fabric.Trace.Line(cluster.Schedule.NowMicros, "faults", $"{FaultTally.NameOf(kind)}: n{victim.Number}, {micros / 1000} ms");
        var heal = kind is FaultKind.Kill or FaultKind.PowerCut ? Crash(kind, victim) : Disconnect(kind, victim);
        _active++;
        cluster.Schedule.After(micros, () =>
        {
            heal();
            _active--;
        });
    }

    private Action Crash(FaultKind kind, SimMember victim)
    {
        if (kind == FaultKind.Kill)
            victim.Kill();
        else
            victim.LosePower();
        return () =>
        {
            if (cluster.Members.Contains(victim))
                victim.Start();
        };
    }

    private Action Disconnect(FaultKind kind, SimMember victim)
    {
        var side = cluster.Members.Where(m => m == victim || (kind == FaultKind.Partition && _random.Chance(0.1))).ToList();
        var links = side.SelectMany(_ => cluster.Members.Except(side), static (a, b) => (From: a.Network.Number, To: b.Network.Number))
            .ToList();
        if (kind == FaultKind.ConnectionCut)
        {
            foreach (var (from, to) in links)
                cluster.Fabric.Cut(from, to);
            links.Clear();
        }
        if (kind != FaultKind.OneWay)
            links.AddRange(links.ConvertAll(static link => (link.To, link.From)));
        foreach (var (from, to) in links)
            cluster.Fabric.Block(from, to);
        return () => links.ForEach(link => cluster.Fabric.Unblock(link.From, link.To));
    }
}
