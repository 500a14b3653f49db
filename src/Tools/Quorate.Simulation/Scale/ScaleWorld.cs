using Quorate.Runtime.Groups;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Scale;

/// <summary>
/// Grows a cluster from three members under writes and faults, and creates groups of all protocols as it grows. It then rebalances,
/// removes a running member and a dead one, and checks the data and the placement.
/// </summary>
internal sealed class ScaleWorld
{
    public const int MinMembers = 5,
        MaxMembers = 64,
        DefaultMembers = 12,
        DefaultPartitions = 24;
    private const int Replicas = 3,
        Writers = 8,
        Removals = 2;
    private static readonly string[] s_protocols = ["raft", "multi-paxos", "zab", GroupRow.PrimaryBackup];
    private readonly List<ScaleWriter> _writers = [];
    private readonly int _members,
        _partitions;
    private readonly long _faultMicros;
    private Prng _random;
    private int _protocol;

    public ScaleWorld(ulong seed, SimOptions options)
    {
        _random = new Prng(seed);
        (_members, _partitions) = (options.Members > 0 ? options.Members : DefaultMembers, options.Partitions);
        (_faultMicros, _protocol) = (options.FaultMicros, (int)(seed % (ulong)s_protocols.Length));
        var trace = new Trace(options.Line) { Timeline = options.Timeline };
        Cluster = new ScaleCluster(_random.Next(), _members, _partitions, trace, options.Protocol);
        Faults = new ScaleFaults(Cluster, _random.Next());
    }

    public ScaleCluster Cluster { get; }

    public ScaleFaults Faults { get; }

    public long Operations => _writers.Sum(static w => w.Operations);

    /// <summary>Gets the number of partitions that fit after the removals, with a quarter of the capacity left for moves.</summary>
    public static int MaxPartitions(int members) => (members - Removals) * (Placement.MaxReplicas / 4 * 3) / Replicas;

    public void Run()
    {
        Cluster.Start();
        for (int i = 0; i < Writers; i++)
            _writers.Add(new ScaleWriter(NewCaller(i)));
        _writers[0].Add(0);
        Faults.Start();
        Grow();
        Balance();
        Cluster.Schedule.RunFor(_faultMicros);
        Cluster.Remove(Cluster.Members[(int)_random.Below(Cluster.Members.Count)]);
        Heal(); // otherwise the next member could have the only complete replica of a primary-backup partition
        var dead = Cluster.Members[(int)_random.Below(Cluster.Members.Count)];
        dead.LosePower();
        Faults.IsPaused = false;
        Cluster.Remove(dead);
        Heal();
        Balance(); // the first one skipped the members that were unreachable when it ended
        Heal();
        foreach (var writer in _writers)
            writer.Audit();
        Cluster.RunUntil(() => _writers.TrueForAll(static w => w.IsCurrent), "all acknowledged writes were read");
        CheckPlacement();
    }

    private ScriptedCaller NewCaller(int number) =>
        new(Cluster.Fabric, [], Cluster.NewClock(), "writer" + number, _random.Next())
        {
            SharesConnections = number % 2 == 0,
            ServersOf = partition =>
                Cluster.Partitions.FirstOrDefault(p => p.Number == partition) is not { } row
                    ? Cluster.Servers
                    : [.. Cluster.Members.Where(m => row.Names(ScaleCluster.IdOf(m))).Select(static m => m.ClientAddress)],
        };

    /// <summary>Keeps the members in proportion to the partitions. The last members get replicas only by rebalancing.</summary>
    private void Grow()
    {
        int created = Math.Clamp(_partitions / 4, 1, 100);
        CreateGroup(created);
        while (created < _partitions)
        {
            int size = Math.Min(Math.Clamp(_partitions / 3, 1, GroupRow.MaxPartitions), _partitions - created);
            created += size;
            while (Cluster.Members.Count * _partitions < (_members - Removals) * created)
                Cluster.Add();
            CreateGroup(size);
        }
        while (Cluster.Members.Count < _members)
            Cluster.Add();
    }

    private void CreateGroup(int partitions)
    {
        string protocol = s_protocols[_protocol++ % s_protocols.Length],
            name = $"{protocol}-{_protocol}";
        var client = new GroupOperator(Cluster.Fabric, Cluster.Servers, Cluster.NewClock());
        GroupRow? group = null;
        Cluster.RunUntil(
            () =>
            {
                group = Cluster.Groups.FirstOrDefault(g => g.Name == name);
                if (group is null && client.Open == 0)
                    client.Create(name, protocol, partitions, Replicas);
                return group is { State: GroupState.Listed };
            },
            $"group {name} has {partitions} partitions"
        );
        client.Leave();
        foreach (var p in group!.Partitions)
            _writers[p.Number % Writers].Add(p.Number);
        Cluster.RunUntil(() => _writers.TrueForAll(static w => w.IsCurrent), "every partition has data");
    }

    private void Balance()
    {
        var client = new GroupOperator(Cluster.Fabric, Cluster.Servers, Cluster.NewClock());
        Cluster.RunUntil(
            () =>
            {
                if (client is { Open: 0, Done: 0 })
                    client.Balance();
                return client.Done > 0 && Cluster.Leader is not null && !Cluster.Groups.Any(static g => g.Balances);
            },
            "rebalancing has ended"
        );
        client.Leave();
    }

    private void Heal()
    {
        Faults.IsPaused = true;
        Cluster.RunUntil(() => Faults.IsHealed && Cluster.IsSettled && IsRedundant(), "all replicas are current", 250_000);
    }

    private bool IsRedundant() =>
        Cluster.Leader is { Member.Health.Survey: var survey }
        && Cluster.Groups.All(g =>
            g.Partitions.All(p =>
                survey.Of(g, p).Replicas.Count(static r => r.Condition == Runtime.Health.ReplicaCondition.Current) == Replicas
            )
        );

    private void CheckPlacement()
    {
        if (Cluster.Partitions.FirstOrDefault(static p => p.Present is not { VoterCount: Replicas, Members.Length: Replicas }) is { } odd)
            throw new BreachException("ReplicaCount", $"partition {odd.Number} has {odd.Present.VoterCount} voters");
        int[] held = [.. Cluster.Members.Select(static m => m.Member.Groups!.All.Count)];
        if (held.Sum() != _partitions * Replicas || held.Max() - held.Min() > 1)
            throw new BreachException("Balanced", $"the members hold {string.Join(", ", held)} replicas");
        int bytes = Cluster.Groups.Sum(static g => g.Encode().Length);
        if (bytes > CatalogSize.Estimate(Cluster.Groups, Cluster.Members[0].Member.Sessions.Configuration))
            throw new BreachException("CatalogSize", $"the catalog has {bytes} bytes, which exceeds its estimate");
        Cluster.Fabric.Trace.Line(
            Cluster.Schedule.NowMicros,
            "operator",
            $"{held.Length} members hold {held.Min()} to {held.Max()} "
                + $"replicas after {Cluster.Partitions.Sum(static p => p.Moves)} moves; the catalog has {bytes} bytes"
        );
    }
}
