using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Broadcast;

/// <summary>Injects link and member faults into a broadcast simulation, each kind at its own rate.</summary>
internal sealed class TreeFaults(TreeWorld world, ulong seed)
{
    private const long Second = 1_000_000;
    private readonly HashSet<ReplicaId> _wereLate = [];
    private Prng _prng = new(seed);
    private bool _isOver;

    public FaultTally Tally { get; } = new();

    public void Arrange()
    {
        Every(5, FaultKind.PartialPartition, () => Cut(bothWays: true));
        Every(5, FaultKind.OneWay, () => Cut(bothWays: false));
        Every(15, FaultKind.Partition, Split);
        Every(10, FaultKind.FlappingLink, Flap);
        Every(8, FaultKind.Kill, Restart);
        Every(10, FaultKind.Pause, Sleep);
        Every(8, FaultKind.SlowLink, Slow);
    }

    public void Heal()
    {
        _isOver = true;
        foreach (var link in world.Links)
            link.Repair();
        foreach (var node in world.Nodes)
        {
            if (!node.IsUp)
                node.Begin();
            node.Awake();
            node.Slow(0);
        }
    }

    /// <summary>Schedules a recurring fault. Each kind is enabled for two seeds in three.</summary>
    private void Every(int seconds, FaultKind kind, Func<bool> strike)
    {
        if (!_prng.Chance(0.67))
            return;
        void Again() => world.Schedule.After(_prng.Below(2 * seconds * Second), () =>
            {
                if (_isOver)
                    return;
                if (strike())
                    Tally.Struck(kind, 1 << (int)FaultPhase.Load);
                Again();
            });
        Again();
    }

    private void Later(long micros, Action what) => world.Schedule.After(micros, () =>
        {
            if (!_isOver)
                what();
        });

    private TreeNode Any() => world.Nodes[(int)_prng.Below(world.Nodes.Count)];

    private bool Cut(bool bothWays)
    {
        var (one, other) = (Any(), Any());
        if (one == other)
            return false;
        TreeLink[] links = bothWays ? [world.LinkOf(one, other.Id), world.LinkOf(other, one.Id)] : [world.LinkOf(one, other.Id)];
        foreach (var link in links)
            link.Cut();
        Later(_prng.Between(Second / 10, 20 * Second), () =>
        {
            foreach (var link in links)
                link.Repair();
        });
        return true;
    }

    private bool Split()
    {
        ulong side = _prng.Next();
        var cut = world.Links.Where(l => (side >> l.From.Id.Value & 1) != (side >> l.To.Id.Value & 1)).ToArray();
        foreach (var link in cut)
            link.Cut();
        Later(_prng.Between(Second / 2, 6 * Second), () =>
        {
            foreach (var link in cut)
                link.Repair();
        });
        return cut.Length > 0;
    }

    private bool Flap()
    {
        var (one, other) = (Any(), Any());
        if (one == other)
            return false;
        for (int i = 0; i < 5; i++)
            Later(_prng.Below(2 * Second), () =>
            {
                if (one.IsUp && other.IsUp)
                    world.LinkOf(one, other.Id).Break();
            });
        return true;
    }

    /// <summary>
    /// Restarts a node. A quarter of restarts set the clock back, but only once per member: peers would reject a second one.
    /// </summary>
    private bool Restart()
    {
        var node = Any();
        if (!node.IsUp)
            return false;
        node.End();
        Later(_prng.Between(Second / 100, 5 * Second), () =>
        {
            if (!node.IsUp)
                node.Begin(_prng.Chance(0.25) && _wereLate.Add(node.Id));
        });
        return true;
    }

    private bool Sleep()
    {
        var node = Any();
        if (!node.Reads)
            return false;
        node.Sleep();
        Later(_prng.Between(Second / 10, 5 * Second), node.Awake);
        return true;
    }

    private bool Slow()
    {
        var node = Any();
        if (!node.Reads)
            return false;
        node.Slow(_prng.Between(1_000, 100_000));
        Later(_prng.Between(Second, 5 * Second), () => node.Slow(0));
        return true;
    }
}
