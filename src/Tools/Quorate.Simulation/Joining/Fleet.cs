using Quorate.Runtime.Joining;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Scale;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Joining;

/// <summary>Simulates identical instances that come and go, and checks the invariants of joining.md §1 after every turn.</summary>
internal sealed class Fleet : IMemberWorld
{
    private const long Second = 1_000_000;

    /// <summary>The DNS name of all running instances.</summary>
    public const string ClientName = "shop:2181";

    private readonly List<SimInstance> _all = [];
    private readonly Dictionary<int, DigestChecker> _digests = [];
    private Prng _seeds;
    private Action[] _checks = [];
    private long _nextCheck;
    private ulong _servingCluster;
    private (long Index, int Voters) _configuration;

    public Fleet(string protocol = "raft", ulong seed = 1, bool isDisposable = true, Trace? trace = null)
    {
        _seeds = new Prng(seed);
        Protocol = protocol;
        Fabric = new SimFabric(Schedule, seed, trace ?? new Trace(null)) { Protocol = protocol };
        Fabric.Resolve = name =>
            name == ClientName && Running is { Length: > 0 } running ? running[Below(running.Length)].ClientAddress : null;
        Discovery = _ => [.. Running.Select(static instance => instance.PeerAddress)];
        Settings = new JoinSettings
        {
            ClusterName = "shop",
            Address = "",
            ListenAddress = "",
            Protocol = protocol,
            IsDisposable = isDisposable,
            FormingDelayMicros = Second / 2,
            ReplaceAfterMicros = 5 * Second,
        };
    }

    public Schedule Schedule { get; } = new();

    public SimFabric Fabric { get; }

    public string Protocol { get; }

    public DigestChecker Digests => DigestsOf(0);

    public long SnapshotBytes => 16 * 1024;

    public long TrailingBytes => 4 * 1024;

    public long RecentBytes => 1 << 20;

    /// <summary>Gets or sets the settings of the instances that are added from now on.</summary>
    public JoinSettings Settings { get; set; }

    /// <summary>Gets or sets what an instance resolves. By default, it finds all running instances.</summary>
    public Func<SimInstance, string[]> Discovery { get; set; }

    /// <summary>Gets the kind of the addresses that <see cref="Discovery"/> returns.</summary>
    public AddressSource Source { get; init; } = AddressSource.Listed;

    /// <summary>Gets or sets what happens after an instance has stored its identity, before its member starts.</summary>
    public Action<SimInstance> OnAdmitted { get; set; } = static _ => { };

    /// <summary>Gets or sets a value indicating whether a test violates the assumption of joining.md §3.3 on purpose.</summary>
    public bool AllowsSecondCluster { get; set; }

    /// <summary>Gets or sets the notices in the shared backup directory, or <see langword="null"/> while it does not respond.</summary>
    public ClusterSighting[]? Notices { get; set; } = [];

    public List<string> LogLines { get; } = [];

    public IReadOnlyList<SimInstance> All => _all;

    public SimInstance[] Running => [.. _all.Where(static instance => instance.Alive)];

    public SimInstance[] Members => [.. _all.Where(static instance => instance.IsMember)];

    public SimInstance? Leader => Array.Find(Members, static instance => instance.Member.Sessions.Leading && instance.Serves);

    public ClusterConfiguration Configuration => Leader?.Member.Sessions.Configuration ?? ClusterConfiguration.None;

    public SimInstance[] Voters => [.. Members.Where(m => Configuration.IsVoter(m.Instance!.Id, m.Instance.Directory.Directory))];

    public GroupRow? Group => Leader?.Member.Groups!.Catalog.Groups is [var only] ? only : null;

    public long Below(long bound) => _seeds.Below(bound);

    /// <summary>Draws one of the items, or the default value if there is none.</summary>
    public T? Any<T>(T[] items) => items.Length == 0 ? default : items[Below(items.Length)];

    /// <summary>Runs checks between the turns of the members, every 20 ms and when a departure has ended.</summary>
    public void Watch(params Action[] checks) => _checks = checks;

    public void Require(bool holds, string invariant)
    {
        if (!holds)
            throw new BreachException(invariant, EndOfLog());
    }

    public DigestChecker DigestsOf(int partition) =>
        AllowsSecondCluster ? new()
        : _digests.TryGetValue(partition, out var known) ? known
        : _digests[partition] = new();

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) => [(member.Instance!.Id, member.PeerAddress)];

    /// <summary>Starts an instance at a new address, by default with an empty disk.</summary>
    public SimInstance Add(string zone = "", SimDisk? disk = null)
    {
        var instance = new SimInstance(this, _all.Count + 1, NewClock(), disk ?? new SimDisk(_seeds.Next()), _seeds.Next())
        {
            Settings = Settings with { Zone = zone },
            Labels = zone.Length == 0 ? [] : [new Label(Labels.Zone, zone)],
        };
        _all.Add(instance);
        instance.Start();
        return instance;
    }

    public SimInstance[] AddMany(int count) => [.. Enumerable.Range(0, count).Select(_ => Add())];

    /// <summary>Starts instances, and runs until they are ready.</summary>
    public SimInstance[] AddReady(int count)
    {
        var added = AddMany(count);
        Until(() => added.All(static instance => instance.IsReady), "the new instances are ready");
        return added;
    }

    /// <summary>Stops instances gracefully and at once, and runs until they have exited.</summary>
    public void Stop(params SimInstance[] instances)
    {
        Array.ForEach(instances, static instance => instance.Stop());
        Until(() => !instances.Any(static instance => instance.Alive), "the instances have stopped");
    }

    /// <summary>Runs until the configuration has exactly the running members, with this many voters.</summary>
    public void UntilSettled(int voters, long timeoutMicros = 60 * Second) =>
        Until(
            () =>
                Running.All(static instance => instance.IsReady)
                && Configuration.Members.Length == Math.Min(Running.Length, Settings.MaxMembers)
                && Members.Length == Configuration.Members.Length
                && (Voters.Length, Configuration.VoterCount) == (voters, voters),
            $"the cluster has settled with {voters} voters",
            timeoutMicros
        );

    public void Separate(IEnumerable<SimInstance> first, IEnumerable<SimInstance> second)
    {
        foreach (var (a, b) in first.SelectMany(a => second.Select(b => (a.Network.Number, b.Network.Number))))
        {
            Fabric.Block(a, b);
            Fabric.Block(b, a);
        }
    }

    /// <inheritdoc cref="SimFabric.Filter"/>
    public void Filter(SimInstance[] callers, SimInstance[] targets, bool resets)
    {
        foreach (var caller in callers)
        foreach (var target in targets)
            Fabric.Filter(caller.Network.Number, target.Network.Number, resets);
    }

    /// <summary>Creates the only group, and runs until it is listed.</summary>
    public void CreateGroup(string protocol, int partitions, int replicas = 0)
    {
        new GroupOperator(Fabric, [ClientName], NewClock()).Create("shop", protocol, partitions, replicas);
        Until(() => Group is { State: GroupState.Listed }, "the group is listed");
    }

    /// <summary>Starts a client's session that writes continuously.</summary>
    /// <param name="root">The client's session with partition 0, or <see langword="null"/> to start that one.</param>
    public PartitionWriter NewWriter(int partition, PartitionWriter? root) =>
        new(Fabric, [ClientName], NewClock(), partition, root: root, watchesAddresses: root is null)
        {
            Concurrency = 1,
            PauseMicros = 100_000,
        };

    /// <summary>Starts a client that writes to one cluster every second, and checks its earlier writes.</summary>
    public ScaleWriter NewLedger(ulong cluster)
    {
        var caller = new ScriptedCaller(Fabric, [], NewClock(), "writer", (ulong)Below(long.MaxValue)) { ServersOf = _ => [ClientName] };
        Fabric.Resolve = name => name == ClientName ? Any(this.MembersOf(cluster))?.ClientAddress : null;
        return new ScaleWriter(caller, pauseMicros: Second);
    }

    public void Run(long micros) => Schedule.RunFor(micros);

    public void Keep(Func<bool> holds, string invariant, long micros)
    {
        for (long end = Schedule.NowMicros + micros; Schedule.NowMicros < end; Run(10_000))
            Require(holds(), invariant);
    }

    public void Until(Func<bool> isReached, string what, long timeoutMicros = 60 * Second)
    {
        for (long end = Schedule.NowMicros + timeoutMicros; !isReached(); Run(10_000))
            if (Schedule.NowMicros >= end)
                throw new BreachException("Progress", $"timed out waiting until {what}: {EndOfLog()}");
    }

    public void OnLogged(SimMember member, Severity level, string text)
    {
        Fabric.Trace.Add(Schedule.NowMicros, 1, member.Number, (int)level);
        Fabric.Trace.Line(Schedule.NowMicros, $"n{member.Number}", text);
        if (level > Severity.Debug && !text.Contains("snapshot") && !text.Contains("disconnected"))
            LogLines.Add($"{Schedule.NowMicros / 1_000} ms n{member.Number}({member.Instance?.Id.Value}) {text}");
    }

    public void OnTurn(SimMember member)
    {
        if (Schedule.NowMicros >= _nextCheck || member.Member.Managed!.Stop.HasDeparted)
            RunChecks();
        if (!member.Member.Sessions.Leading || AllowsSecondCluster)
            return;
        Require(_servingCluster == 0 || _servingCluster == member.Member.ClusterId, "OneCluster");
        _servingCluster = member.Member.ClusterId;
        var sessions = member.Member.Sessions;
        if (sessions.ConfigurationIndex < _configuration.Index)
            return;
        int voters = sessions.Configuration.VoterCount;
        bool hasDeparture = _all.Exists(static instance => instance.IsStopping);
        bool hadSpare = sessions.Configuration.Members.Length > _configuration.Voters;
        if (voters < Math.Min(_configuration.Voters, Settings.Voters) && voters % 2 == 0 && !hasDeparture && !hadSpare)
            throw new BreachException("VotersKept", EndOfLog());
        _configuration = (sessions.ConfigurationIndex, voters);
        var named = member.Member.Groups!.Catalog.Groups.SelectMany(static g => g.Partitions).SelectMany(static p => p.Present.Members);
        Require(named.All(m => sessions.Configuration.Find(m.Id) is not null), "LastCopyKept");
    }

    public void OnStopped(SimMember member) => ((SimInstance)member).EndInstance();

    private void RunChecks()
    {
        _nextCheck = Schedule.NowMicros + 20_000;
        Array.ForEach(_checks, static check => check());
    }

    /// <summary>Expects a new cluster, because all disks are lost.</summary>
    public void ForgetCluster()
    {
        (_servingCluster, _configuration) = (0, default);
        _digests.Clear();
    }

    public string EndOfLog() => string.Join('\n', LogLines.TakeLast(40).Prepend($"at {Schedule.NowMicros / 1_000} ms"));

    public SimClock NewClock() => new(_seeds.Below(1L << 40), 0, 1_700_000_000_000);
}
