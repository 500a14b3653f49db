using Quorate.Primitives;
using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Health;

/// <summary>What the operator of a <see cref="MaintenanceSimulation"/> waits for before stopping the next member.</summary>
internal enum MaintenanceGate : byte
{
    /// <summary>The member that was restarted last is ready.</summary>
    Ready,

    /// <summary>The next member reports that it is safe to stop.</summary>
    SafeToStop,

    /// <summary>One member, chosen by the seed, reports that the cluster is healthy.</summary>
    Healthy,
}

/// <summary>
/// Simulates an impatient operator who restarts all members, or replaces their disks, one at a time while clients write. The operator
/// continues the moment that the gate opens, and no acknowledged write may be lost (partitions.md §9). The seed chooses the size of the
/// cluster, the partitions, the order, slow links, and whether a member is stopped or killed.
/// </summary>
internal sealed class MaintenanceSimulation
{
    private const string NothingLost = "MaintenanceLosesNothing";
    private const int WritesBefore = 20;

    private readonly long[] _firstUniqueKey; // per client; its earlier writes reused keys
    private readonly GossipLoad? _gossip;
    private Prng _random;

    public MaintenanceSimulation(
        ulong seed,
        string protocol,
        string storage,
        Action<string>? line = null,
        bool hasGossip = false,
        int maxMembers = 5
    )
    {
        _random = new Prng(seed);
        int members = Math.Min(_random.Chance(0.7) ? 3 : 5, maxMembers);
        Cluster = new GroupCluster(members, seed, line)
        {
            SnapshotBytes = 16 * 1024,
            TrailingBytes = 4 * 1024,
            TimeoutMicros = (long)Amounts.Of(15_000_000, 60_000_000),
        };
        _gossip = hasGossip ? new GossipLoad(Cluster, seed) : null;
        foreach (var member in Cluster.Members)
            _gossip?.Configure(member);
        Cluster.Form((int)_random.Between(1, 4), protocol, storage: storage);
        foreach (var client in Cluster.Clients)
            (client.Keys, client.ValueBytes) = (int.MaxValue, 1_000);
        _firstUniqueKey = [.. Cluster.Clients.Select(static c => c.Written + 1)];
        Cluster.AwaitWrites(WritesBefore);
        foreach (var client in Cluster.Clients)
            client.PauseMicros = 100_000;
        _gossip?.Start();
    }

    public GroupCluster Cluster { get; }

    /// <summary>Gets the number of gossip messages with changes that were dropped.</summary>
    public int DroppedChanges => _gossip?.DroppedChanges ?? 0;

    /// <summary>Gets a value indicating whether a member that was next to stop had the last copy of another one's gossip entry.</summary>
    public bool HasMetLastCopy { get; private set; }

    /// <summary>Determines whether a member would print its `ready:` line.</summary>
    public static bool IsReady(SimMember member) => member is { Alive: true, Member: { Serving: true, HasCaughtUp: true } };

    /// <summary>Determines whether a member sees all replicas of the root and of every group in order.</summary>
    public static bool IsHealthy(SimMember member) =>
        IsReady(member)
        && member.Member.Health.Survey.OfRoot().Replicas.All(static r => r.Condition == ReplicaCondition.Current)
        && ClusterHealth.Of(member.Member).Groups.All(static g => g.Trouble.Length == 0);

    /// <summary>Determines whether a member's status level would be ok, for which the learners must be connected too.</summary>
    private static bool ReportsOk(SimMember member) =>
        IsHealthy(member)
        && member.Member.KnownConfiguration.Members.All(m => m.Id == member.Member.Options.Self || member.Member.Facts.IsLinked(m.Id));

    /// <summary>Adds a member without a vote. It is restarted like the others, and no gate may wait for its promotion.</summary>
    public void AddLearner()
    {
        // All members need the same page size, as in the product: a legacy comparison recognizes a cut answer by its size.
        var learner = Cluster.AddLearner(member => _gossip?.Configure(member));
        Cluster.Until(() => IsReady(learner), "the learner is ready");
    }

    /// <summary>Takes every member down once, and then checks all acknowledged writes.</summary>
    /// <param name="gate">What to wait for between two members.</param>
    /// <param name="replacesDisks">Whether each member comes back with an empty disk.</param>
    public void Maintain(MaintenanceGate gate, bool replacesDisks)
    {
        var pending = Cluster.Members.ToList();
        Cluster.Until(() => pending.TrueForAll(IsHealthy), "the cluster is healthy");
        SimMember? last = null;
        while (pending.Count > 0)
        {
            var next = pending[(int)_random.Below(pending.Count)];
            pending.Remove(next);
            if (last is not null)
                Await(gate, last, next);
            Restart(last = next, replacesDisks);
        }
        Cluster.Fabric.Heal();
        Cluster.Until(() => Cluster.Members.All(IsHealthy) || FindLoss() is not null, "the cluster is healthy again");
        if (FindLoss() is { } loss)
            throw new BreachException(NothingLost, loss);
        for (int i = 0; i < _firstUniqueKey.Length; i++)
            CheckWrites(Cluster.Clients[i], _firstUniqueKey[i]);
        _gossip?.Check();
    }

    private void Await(MaintenanceGate gate, SimMember last, SimMember next)
    {
        HasMetLastCopy |= _gossip?.HasLastCopy(next) == true;
        var witness = Cluster.Members[(int)_random.Below(Cluster.Members.Count)];
        Cluster.Until(
            () =>
                FindLoss() is not null
                || gate switch
                {
                    MaintenanceGate.Ready => IsReady(last),
                    MaintenanceGate.SafeToStop => ClusterHealth.Of(next.Member).IsSafeToStop,
                    _ => ReportsOk(witness),
                },
            $"the gate {gate} opens after n{last.Number}",
            stepMicros: 1_000
        );
        if (FindLoss() is { } loss)
            throw new BreachException(NothingLost, loss);
        if (IsReady(last))
            _gossip?.CheckReady(last);
    }

    private void Restart(SimMember member, bool replacesDisk)
    {
        if (_random.Chance(0.5))
        {
            _gossip?.BeforeKill(member);
            member.Kill();
        }
        else
            member.Retire();
        Cluster.Until(() => !member.Alive, $"n{member.Number} has stopped");
        Cluster.Run(_random.Between(5_000, 400_000));
        if (replacesDisk)
            member.Disk = new SimDisk(_random.Next());
        Cluster.Fabric.Heal();
        var slow = Cluster.Members[(int)_random.Below(Cluster.Members.Count)];
        if (slow != member)
            Cluster.Fabric.Slow(slow.Network.Number, member.Network.Number, new Delay(_random.Below(20_000), 2_000));
        member.Start();
        _gossip?.OnStarted(member);
    }

    /// <summary>Finds a partition that was given up, or that can never elect a leader again.</summary>
    private string? FindLoss()
    {
        foreach (var member in Cluster.Members.Where(IsReady))
        {
            if (member.Member.Health.Emptied.Count > 0)
                return $"n{member.Number} saw a partition lose its data";
            var group = member.Member.Groups!.Catalog.Groups[0];
            if (group.Trouble.Contains("cannot elect", StringComparison.Ordinal))
                return group.Trouble;
        }
        return null;
    }

    /// <summary>Checks that every replica has at least as many distinct keys as writes were acknowledged.</summary>
    private void CheckWrites(PartitionWriter client, long firstKey)
    {
        long written = client.Written - firstKey;
        client.Concurrency = 0;
        byte[] map = PartitionWriter.NameOf(client.Partition);
        Cluster.Run(500_000);
        foreach (var member in Cluster.Members)
        {
            if (member.Member.Groups!.Find(client.Partition)?.Sessions.Machine is not PartitionStateMachine machine)
                continue;
            int found = 0;
            for (long key = firstKey; key < firstKey + 2 * written; key++)
                if (machine.Store.TryGetRow(PrimitiveKind.Map, map, BitConverter.GetBytes(key), out _))
                    found++;
            if (found < written)
                throw new BreachException(NothingLost, $"n{member.Number} has {found} of {written} writes of partition {client.Partition}");
        }
    }
}
