using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// Sets up groups that are partitioned by key (keys.md). The clients use one on disk, whose protocol and size depend on the seed and whose
/// replicas move. Two seeds in three end with one of the <see cref="KeyOutages"/>, for which they have a second group.
/// </summary>
internal sealed class KeyedGroups(ServedWorld world, IReadOnlyList<SimMember> members, ulong seed) : IGroupSetup
{
    public const string Durable = "orders",
        Volatile = "cache";

    private const long TimeoutMicros = 120_000_000;
    private static readonly string[] s_protocols = ["raft", "zab", "multi-paxos", GroupRow.PrimaryBackup];

    private readonly SortedDictionary<int, DigestChecker> _digests = [];
    private readonly GroupMoves _moves = new(world, members, seed);
    private readonly string _protocol = s_protocols[seed % 4];
    private GroupOperator? _operator;
    private SimClock? _outageClock;

    public KeyStats Stats { get; } = new();

    /// <summary>Gets the states of the map, or <see langword="null"/> until its group exists.</summary>
    public KeyedRows? Rows { get; private set; }

    public KeyHistory? History { get; private set; }
    public PassedTokens DurableTokens { get; } = new(Durable);
    public PassedTokens VolatileTokens { get; } = new(Volatile);

    /// <summary>Gets whether there is also a group in memory.</summary>
    public bool HasVolatile => seed % 3 == 0;

    public int Partition => 0;
    public bool HasBackups => _protocol == GroupRow.PrimaryBackup;
    public long Operations => History?.Count ?? 0;
    public bool IsCalm => _moves.AreOver;

    private IEnumerable<SimMember> Running => members.Where(static m => m is { Alive: true, Member.Groups: not null });

    public LossyHistory? LossyHistoryOf(int partition) => null;

    public DigestChecker DigestsOf(int partition)
    {
        if (!_digests.TryGetValue(partition, out var digests))
            _digests.Add(partition, digests = new DigestChecker());
        return digests;
    }

    public void Form(Func<SimClock> newClock)
    {
        (_operator, _outageClock) = (new GroupOperator(world.Fabric, world.ClientAddresses, newClock()), newClock());
        Await("GroupsForm", () => Running.Any(static m => m.Member.Rules.Level >= Since.GroupsByKey));
        var durable = Create(Durable, _protocol, (int)new Prng(seed ^ 0x4E75).Between(2, 5));
        Rows = new KeyedRows([.. durable.Partitions.Select(static partition => partition.Number)]);
        History = new KeyHistory(world, Rows, Stats);
        if (HasVolatile)
            Create(Volatile, _protocol, 2, storage: GroupRow.Memory);
        _moves.Begin();
    }

    public void Leave(Action<bool> restartAll)
    {
        _moves.End();
        if (members.Any(static m => !m.Alive))
            restartAll(false); // both outages begin with all members running
        var caller = new ScriptedCaller(world.Fabric, world.ClientAddresses, _outageClock!, "outages", seed);
        var outages = new KeyOutages(world, this, caller);
        if (HasVolatile)
            outages.LoseVolatileGroup(() => restartAll(false));
        else if (seed % 3 == 1)
            outages.LeaveOnePartition(members);
        caller.Close();
        _operator!.Leave();
        History!.Check();

        // A partition's leader keeps a session in the root for a while after it has finished a client's transaction.
        Await("SessionsEnd", () => Running.All(static m => m.Member.Sessions.SessionCount == 0));
    }

    /// <summary>Creates a group that is partitioned by key, and runs until it serves.</summary>
    public GroupRow Create(string name, string protocol, int partitions, int replicas = 0, string storage = GroupRow.Disk)
    {
        Request();
        Await("GroupsForm", () =>
        {
            if (_operator!.MustRetry)
                Request();
            return Find(name)?.Partitions.All(IsServing) == true;
        });
        return Find(name)!;

        void Request() => _operator!.Create(name, protocol, partitions, replicas, storage, isByKey: true);
        bool IsServing(GroupPartition partition) => Running.Any(m => m.Member.Groups!.Find(partition.Number) is { Sessions.Serving: true });
    }

    /// <summary>Gets a group from the newest catalog, or <see langword="null"/> unless all of its partitions exist.</summary>
    public GroupRow? Find(string name) =>
        Running
            .Select(static m => m.Member.Groups!.Catalog)
            .MaxBy(static catalog => catalog.Version)
            ?.Groups.FirstOrDefault(g =>
                g.Name == name && g.State == GroupState.Listed && g.Partitions.All(static partition => partition.State == GroupState.Listed)
            );

    public void Await(string promise, Func<bool> isReached, long micros = TimeoutMicros)
    {
        for (long until = world.Schedule.NowMicros + micros; !isReached(); world.Schedule.RunFor(20_000))
            if (world.Schedule.NowMicros > until)
                throw new BreachException(promise, $"timed out after {micros} us: {_operator!.Refusal} {Describe()}");
    }

    public string Describe() => GroupsUnderTest.Describe(members);
}
