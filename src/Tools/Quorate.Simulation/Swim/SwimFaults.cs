using Quorate.Protocols.Gossip;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Swim;

/// <summary>Injects and heals the faults of a SWIM simulation, each kind at its own rate.</summary>
internal sealed class SwimFaults(SwimWorld world, SwimNetwork network, ulong seed)
{
    private const long Second = 1_000_000;
    private Prng _prng = new(seed);

    public FaultTally Tally { get; } = new();
    public bool Healed { get; private set; }

    public void Arrange()
    {
        if (world.Plan.FaultProfile == SwimFaultProfile.Starved)
        {
            Starve();
            return;
        }
        Every(8, FaultKind.Kill, Crash);
        Every(8, FaultKind.MembershipChange, Leave);
        Every(3, FaultKind.ClientVanishes, Change);
        if (world.Plan.FaultProfile == SwimFaultProfile.Calm)
            return;
        network.Loss = world.Plan.Loss;
        network.Refuses = _prng.Chance(0.4);
        Every(6, FaultKind.Pause, Pause);
        Every(10, FaultKind.Partition, Part);
        Every(8, FaultKind.OneWay, SilenceOneWay);
        Every(12, FaultKind.SlowLink, () => Hinder(Any()));
        Every(20, FaultKind.PowerCutOfAll, RestartAllButOne);
        Every(15, FaultKind.OlderCopy, RestartFromBackup);
        Every(8, FaultKind.MessageOfEarlierLife, GiveAddressAway);
        Every(8, FaultKind.BitFlipped, Forge);
    }

    public void Heal()
    {
        Healed = true;
        network.Heal();
        foreach (var node in world.Nodes)
        {
            node.LateMicros = 0;
            node.Awake();
        }
        if (world.Nodes.Take(world.SeedCount).Any(static n => n is { IsUp: true, IsLeaving: false }))
            return;
        world.Nodes[0].End(); // peers find each other only through a seed
        world.Nodes[0].Begin();
    }

    /// <summary>Schedules a recurring fault. Each kind is enabled for two seeds in three.</summary>
    private void Every(int seconds, FaultKind kind, Func<bool> strike)
    {
        if (!_prng.Chance(0.67))
            return;
        void Again() => world.Schedule.After(_prng.Below(2 * seconds * Second), () =>
            {
                if (Healed)
                    return;
                if (strike())
                    Tally.Struck(kind, 1 << (int)FaultPhase.Load);
                Again();
            });
        Again();
    }

    private SwimNode Any() => world.Nodes[(int)_prng.Below(world.Nodes.Count)];

    private void Later(long micros, Action what) => world.Schedule.After(micros, what);

    /// <summary>Crashes a peer. Half of the crashed peers restart later.</summary>
    private bool Crash()
    {
        var node = Any();
        if (!node.IsUp || world.CountUp() < 2)
            return false;
        node.End();
        if (world.Plan.FaultProfile == SwimFaultProfile.Calm)
            world.ExpectEndKnown(node);
        if (_prng.Chance(0.5))
            ComeBack(node);
        return true;
    }

    private void ComeBack(SwimNode node) => Later(_prng.Below(15 * Second), () =>
        {
            if (!node.IsUp)
                node.Begin();
        });

    private bool Leave()
    {
        var node = Any();
        if (!node.IsUp || world.CountUp() < 3)
            return false;
        node.Leave();
        if (_prng.Chance(0.5))
            Later(6 * Second, () => ComeBack(node));
        return true;
    }

    private bool Change()
    {
        var node = Any();
        if (!node.IsUp)
            return false;
        var now = node.Core.State.Own.Properties!;
        node.Change(_prng.Chance(0.3) ? now with { Labels = "zone=" + _prng.Below(1000) } : now with { Load = (byte)_prng.Below(256) });
        return false; // not counted as a fault
    }

    private bool Pause()
    {
        var node = Any();
        if (!node.IsUp || node.IsAsleep)
            return false;
        node.Sleep();
        Later(_prng.Between(Second / 5, 10 * Second), node.Awake);
        return true;
    }

    private bool Part()
    {
        var side = new List<int>();
        foreach (var node in world.Nodes)
            if (_prng.Chance(0.5))
                side.Add(node.Number);
        network.SetApart(side);
        Later(_prng.Between(Second, 20 * Second), () => network.SetApart([]));
        return true;
    }

    private bool SilenceOneWay()
    {
        var (from, to) = (Any(), Any());
        network.Silence(from.Number, to.Number, true);
        Later(_prng.Between(Second, 20 * Second), () => network.Silence(from.Number, to.Number, false));
        return from != to;
    }

    /// <summary>Simulates CPU starvation: the peer's timers fire, but it receives every message late.</summary>
    private bool Hinder(SwimNode node)
    {
        if (!node.IsUp || node.LateMicros > 0)
            return false;
        node.LateMicros = _prng.Between(Second, 3 * Second);
        Later(5 * Second, () => node.LateMicros = 0);
        return true;
    }

    /// <summary>Starves one peer in six for 5 of every 20 seconds.</summary>
    private void Starve()
    {
        foreach (var node in world.Nodes)
        {
            if (node.Number % 6 != 0)
                continue;
            void Again()
            {
                if (Healed)
                    return;
                if (Hinder(node))
                    Tally.Struck(FaultKind.SlowLink, 1 << (int)FaultPhase.Load);
                Later(20 * Second, Again);
            }
            Later(_prng.Below(15 * Second), Again);
        }
    }

    private bool RestartAllButOne()
    {
        var stays = Any();
        foreach (var node in world.Nodes)
        {
            if (node == stays || !node.IsUp)
                continue;
            node.End();
            Later(_prng.Below(2 * Second), () =>
            {
                if (!node.IsUp)
                    node.Begin();
            });
        }
        return true;
    }

    private bool RestartFromBackup()
    {
        var node = Any();
        if (!node.IsUp)
            return false;
        node.End();
        node.Restore((uint)_prng.Between(1, 4));
        ComeBack(node);
        return true;
    }

    /// <summary>Reassigns the address of a stopped peer to another peer.</summary>
    private bool GiveAddressAway()
    {
        var (gone, heir) = (Any(), Any());
        if (gone.IsUp || !heir.IsUp)
            return false;
        network.Misdirect(gone.Number, heir.Number);
        return true;
    }

    /// <summary>Injects a corrupted suspicion whose incarnation is too high to refute.</summary>
    private bool Forge()
    {
        var (accused, receiver) = (Any(), Any());
        if (!accused.IsUp || !receiver.IsUp || receiver == accused)
            return false;
        var incarnation = new Incarnation(accused.Core.Incarnation.Start, uint.MaxValue);
        var bytes = new ByteWriter();
        var rumor = new Rumor(accused.Id, PeerState.Suspect, incarnation, receiver.Id);
        SwimCodec.Encode(new GossipMessage(accused.Id, receiver.Id) { Rumors = [rumor] }, bytes);
        receiver.Arrive(bytes.Written.ToArray());
        return true;
    }
}
