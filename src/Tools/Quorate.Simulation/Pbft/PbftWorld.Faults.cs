using Quorate.Simulation.Faults;
using Quorate.Storage;

namespace Quorate.Simulation.Pbft;

/// <summary>Faults of correct members. Damaged and Byzantine members together never exceed what the group tolerates.</summary>
internal sealed partial class PbftWorld
{
    private void Fault()
    {
        if (_healed)
            return;
        After(_random.Between(Plan.FaultMicros / 4, Plan.FaultMicros * 2), Fault);
        var node = _nodes[(int)_random.Below(_nodes.Count)];
        if (node.Gone)
            return;
        switch (_random.Below(11))
        {
            case 0 or 1 when Plan.Crashes:
                Crash(node, power: true);
                break;
            case 2 when Plan.Crashes:
                Crash(node, power: false);
                break;
            case 3 when Plan.Crashes:
                Faults.Struck(FaultKind.PowerCutOfAll, 0);
                foreach (var n in _nodes.ToArray())
                    Crash(n, power: true);
                break;
            case 4 when node.Alive:
                node.PausedUntil = Schedule.NowMicros + _random.Between(20_000, 500_000);
                Faults.Struck(FaultKind.Pause, 0);
                break;
            case 5 when Plan.Cuts:
                CutOff(node.Id);
                break;
            case 6 when Plan.Cuts:
                _cuts.Add((node.Id, new ReplicaId((byte)_random.Between(1, Plan.Members + 1))));
                Faults.Struck(FaultKind.OneWay, 0);
                break;
            case 7 or 8:
                _cuts.Clear();
                break;
            case 9 when Plan.Damage && node.Alive && MayDamage(node):
                node.Machine.Harm();
                node.Damaged = true;
                break;
            case 10 when Plan.DiskStall > 0:
                node.Disk.Stall(DiskQueue.Journal, Schedule.NowMicros + _random.Below(300_000));
                break;
            default:
                var peer = new ReplicaId((byte)_random.Between(1, Plan.Members + 1));
                node.Take(() => node.Receive(Sender.Host, new LinkDown(peer)));
                break;
        }
        if (Plan.Twins)
            foreach (var n in _nodes)
                if (!IsByzantine(n))
                    n.Side = (int)_random.Below(2);
        if (Plan.Membership && _random.Chance(0.4))
            ChangeMembership();
    }

    private void CutOff(ReplicaId id)
    {
        Faults.Struck(FaultKind.Partition, 0);
        for (int i = 1; i <= Plan.Members; i++)
        {
            _cuts.Add((id, new ReplicaId((byte)i)));
            _cuts.Add((new ReplicaId((byte)i), id));
        }
    }

    /// <summary>Stops a node, sometimes corrupts its disk, and restarts it after a delay.</summary>
    public void Crash(PbftNode node, bool power)
    {
        if (!node.Alive)
            return;
        bool rots = power && Plan.Damage && !IsByzantine(node) && _random.Chance(0.3) && MayDamage(node);
        if (Trace.Verbose)
            Log(node, power ? "loses its power" : "is killed");
        Faults.Struck(power ? FaultKind.PowerCut : FaultKind.Kill, 0);
        if (power)
            node.LosePower();
        else
            node.Kill();
        if (rots)
            DiskDamage.Inject(node.Disk, node.Directory, ref _random);
        int life = node.Incarnation;
        After(_random.Below(300_000), () =>
        {
            if (node.Incarnation == life && !node.Gone)
                Restart(node);
        });
    }

    /// <summary>Damage counts toward f, so only one member is damaged at a time, and none alongside f Byzantine members.</summary>
    private bool MayDamage(PbftNode node) =>
        !Plan.Replaced
        && _byzantine.Count < (Plan.Members - 1) / 3
        && _nodes.TrueForAll(n =>
            n == node
            || n is { Gone: false, Damaged: false, Alive: true, Core.State: { Mark.Count: 0, StateLost: false, InactiveReason: null } }
        );

    private void Restart(PbftNode node)
    {
        ulong directory = node.Directory;
        try
        {
            node.Start();
        }
        catch (StorageRefusal refusal)
        {
            Log(node, refusal.Message);
            node.Kill();
            Lose(node);
            return;
        }
        catch (Exception e) when (IsByzantine(node) && e is InvariantException or BreachException)
        {
            node.Kill();
            return;
        }
        if (node.Directory != directory)
            Oracle.Register(node.Directory, node.Id);
        if (node.Directory != directory || node.Core.State.InactiveReason is not null)
            Lose(node);
        NotifyLinks(node);
    }

    /// <summary>
    /// Marks a member that lost durable state. It stays silent and counts toward f until it is replaced (pbft.md §17 H6).
    /// </summary>
    private void Lose(PbftNode node)
    {
        if (!IsByzantine(node))
            node.Gone = true;
        Faults.Struck(FaultKind.DiskLost, 0);
    }

    /// <summary>Starts a node for the first time. Its storage is already open.</summary>
    private void Begin(PbftNode node)
    {
        node.Begin();
        NotifyLinks(node);
    }

    private void NotifyLinks(PbftNode node)
    {
        foreach (var other in _nodes)
        {
            if (other == node || !other.Alive)
                continue;
            var (here, there) = (new LinkUp(node.Id, node.Directory, node.Run), new LinkUp(other.Id, other.Directory, other.Run));
            other.Take(() => other.Receive(Sender.Host, here));
            node.Take(() => node.Receive(Sender.Host, there));
        }
    }

    private void Heal()
    {
        _healed = true;
        _cuts.Clear();
        foreach (var node in _nodes.ToArray())
        {
            node.PausedUntil = 0;
            node.WakeAfter(1);
            node.Disk.Repair();
            if (!node.Alive && !node.Gone && node.Store is null)
                Restart(node);
        }
    }
}
