namespace Quorate.Protocols.Tests.Seeded;

/// <summary>What goes wrong, and who changes the group meanwhile.</summary>
internal abstract partial class LogWorld<TNode>
{
    private readonly Dictionary<SnapshotIdentity, ConfigurationAt> _snapshots = [];

    /// <summary>How many faults a protocol adds to those of all.</summary>
    protected virtual int OwnFaults => 0;

    protected virtual void OwnFault(int which, int n) { }

    /// <summary>Entries at the end of a log that may rot together with the last.</summary>
    protected virtual int RottenReach => 5;

    private void Fault()
    {
        if (Healed)
            return;
        At(Now + Chance.Between(_shape.FaultMicros / 4, _shape.FaultMicros * 2), Fault);
        int n = (int)Chance.Below(Nodes.Length),
            which = (int)Chance.Below(12 + OwnFaults);
        switch (which)
        {
            case 0 or 1 or 2:
                Crash(n);
                break;
            case 3:
                _stalledUntil[n] = Now + Chance.Between(50_000, 600_000);
                break;
            case 4:
                for (int i = 0; i < Nodes.Length; i++)
                    Cut[n, i] = Cut[i, n] = true;
                break;
            case 5:
                Cut[n, Chance.Below(Nodes.Length)] = true;
                break;
            case 6 or 7:
                Array.Clear(Cut);
                break;
            case 8:
                if (Leader() is { } leader)
                    Crash(leader.Id.Value - 1);
                break;
            case 9:
                Propose(n, new Proposal(++_nextId, ProposalKind.Transfer));
                break;
            case 10 when _shape.FalseHints:
                Hear(n, new LinkDown(Other(n)));
                break;
            case 11 when _shape.FalseHints:
                Hear(n, new Undelivered(Other(n)));
                break;
            case 10 or 11:
                TakeSnapshot(n);
                break;
            default:
                OwnFault(which - 12, n);
                break;
        }
        if (_shape.Snapshots && Chance.Chance(0.5))
            TakeSnapshot((int)Chance.Below(Nodes.Length));
        if (_shape.Membership && Chance.Chance(0.5))
            ChangeMembership();
    }

    protected void Crash(int n)
    {
        var node = Nodes[n];
        if (!node.Up)
            return;
        Says?.Invoke($"{Now, 9} {node} crashes");
        node.Crash((int)Chance.Below(node.Pending + 1));
        Died(n, heard: 0.8, within: 5_000);
        if (_shape.Wipes && Chance.Chance(0.15) && MayLose(node))
            Wipe(node);
        else if (
            _shape.Damage
            && Chance.Chance(0.3)
            && Nodes.All(x => x.Directory % 1000 == 0)
            && node.Protocol.Configuration.VoterCount >= 2
        )
        {
            // Any number of members at a time: what is marked may stop them, and must not make them forget.
            long first = Math.Max(1, node.Disk.Map.Last - Chance.Below(RottenReach));
            node.Damage(first, first + Chance.Below(3));
        }
        At(Now + Chance.Below(400_000), () => Restart(n));
    }

    /// <summary>Its timers are gone; others may hear of it by their links.</summary>
    protected void Died(int n, double heard, long within)
    {
        _wakeAt[n] = Instant.Never;
        for (int i = 0; i < Nodes.Length; i++)
        {
            int other = i;
            if (i != n && Chance.Chance(heard))
                At(Now + Chance.Below(within), () => Hear(other, new LinkDown(Nodes[n].Id)));
        }
    }

    protected virtual void Wipe(TNode node) => node.Wipe(node.Directory + 1);

    /// <summary>At most one directory is ever lost or damaged: more is more than a protocol bears.</summary>
    protected virtual bool MayLose(TNode node) =>
        Nodes.All(x => x == node || (x.Directory % 1000 == 0 && x.Mark.Count == 0))
        && node.Directory % 1000 == 0
        && node.Protocol.Configuration.VoterCount >= 3;

    private void Restart(int n)
    {
        var node = Nodes[n];
        if (node.Up)
            return;
        _permission[n] = 0;
        _syncing[n] = false;
        Says?.Invoke($"{Now, 9} {node.Id} starts, damaged {string.Join(" ", node.Mark)}");
        node.Start(Local(node), Chance.Next());
        After(n);
        for (int i = 0; i < Nodes.Length; i++)
        {
            if (i == n)
                continue;
            LinkUp(i, n);
            LinkUp(n, i);
        }
    }

    private void TakeSnapshot(int n)
    {
        var node = Nodes[n];
        if (!node.Up || node.Delivered <= ViewOf(node).Snapshot || node.Delivered > node.Disk.Map.Last)
            return;
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        if (!node.Disk.Map.Matches(node.Delivered, term))
            return;
        var identity = new SnapshotIdentity(node.Delivered, term, node.Digest);
        _snapshots[identity] = node.DeliveredConfiguration;
        ulong run = node.Run;
        At(Now + Chance.Below(60_000), () =>
        {
            if (node.Run == run)
                Hear(n, new SnapshotStored(identity));
        });
    }

    public ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => _snapshots[snapshot];

    private void ChangeMembership()
    {
        if (Leader() is { } leader && NextAfter(leader.Protocol.Configuration) is { } next)
            Propose(leader.Id.Value - 1, new Proposal(++_nextId, ProposalKind.Configuration, Configuration: next));
    }

    /// <summary>One voter is changed at a time; null: nothing.</summary>
    protected virtual ClusterConfiguration? NextAfter(ClusterConfiguration present)
    {
        var node = Nodes[Chance.Below(Nodes.Length)];
        var known = present.Find(node.Id);
        if (known is null || known.Directory != node.Directory)
            return present.With(new ConfiguredMember(node.Id, node.Directory, false, $"{node.Id}"));
        if (!known.Voter)
            return Chance.Chance(0.8) ? present.With(known with { Voter = true }) : present.Without(node.Id);
        if (present.VoterCount <= 2)
            return null;
        return Chance.Chance(0.5) ? present.Without(node.Id) : present.With(known with { Voter = false });
    }
}
