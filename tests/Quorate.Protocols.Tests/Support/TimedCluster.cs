using Quorate.Simulation.Time;

namespace Quorate.Protocols.Tests.Support;

/// <summary>The behavior of the links and disks of a <see cref="TimedCluster{TNode}"/>. By default, they have no faults.</summary>
internal sealed record ClusterConditions((long Min, long Max) DelayMicros, (long Min, long Max) SyncMicros)
{
    public double Loss { get; init; }

    public double Duplicate { get; init; }

    /// <summary>The probability that a message is delayed by up to 400 ms.</summary>
    public double Late { get; init; }

    /// <summary>The probability that a sync takes up to 700 ms.</summary>
    public double DiskStall { get; init; }
}

/// <summary>
/// Runs the nodes of scripted tests in simulated time: their messages arrive, their writes complete and their timers fire by themselves. It
/// serves cores that have no storage, and measurements that need exact latencies. The core simulation covers everything else.
/// </summary>
internal abstract class TimedCluster<TNode>(ulong seed, IProtocolCodec codec, ClusterConditions conditions) : ILogEnvironment
    where TNode : LogNode
{
    private const int MaxSteps = 1_000_000;

    private readonly Dictionary<ReplicaId, Machine> _machines = [];
    private Prng _random = new(seed);

    public List<TNode> Nodes { get; } = [];

    public long Now => Schedule.NowMicros;

    public long SentMessages { get; private set; }

    protected Schedule Schedule { get; } = new();

    protected ref Prng Random => ref _random;

    protected ClusterConditions Conditions { get; set; } = conditions;

    protected HashSet<(ReplicaId From, ReplicaId To)> BlockedLinks { get; } = [];

    protected ConfigurationAt Formed { get; private set; } = new(0, ClusterConfiguration.None);

    public TNode this[int id] => Nodes[id - 1];

    public void RunFor(long micros)
    {
        for (long end = Now + micros; Schedule.Step(end); )
            Invariant.That(Schedule.Steps <= MaxSteps, "Progress", $"livelock at {Now} us:{Describe()}");
    }

    /// <summary>Runs until the condition holds, checking it at the given interval, and returns the elapsed microseconds.</summary>
    public long RunUntil(Func<bool> condition, long intervalMicros, long timeoutMicros = 5_000_000)
    {
        long start = Now;
        while (!condition())
        {
            Invariant.That(Now - start < timeoutMicros, "Progress", $"the condition is still false after {timeoutMicros} us:{Describe()}");
            RunFor(intervalMicros);
        }
        return Now - start;
    }

    /// <summary>Stops a node. With the given probability, each other node is notified of the lost link within the given time.</summary>
    public void Crash(TNode node, double notifyChance, long notifyMicros)
    {
        node.Crash((int)Random.Below(node.Pending + 1));
        _machines[node.Id].Timer.Clear();
        foreach (var other in Nodes)
            if (other != node && Random.Chance(notifyChance))
                Schedule.After(Random.Below(notifyMicros), () => Notify(other, new LinkDown(node.Id)));
    }

    public void Propose(TNode node, params Proposal[] proposals)
    {
        if (!node.Up || _machines[node.Id].PausedUntil > Now)
            return;
        node.Propose(ClockOf(node), proposals);
        AfterStep(node);
    }

    public LogMap? DurableLog(ReplicaId id, ulong directory) => this[id.Value].Disk.Map;

    public Promise DurablePromise(ReplicaId id) => this[id.Value].Disk.Promise;

    public bool IsDamaged(ReplicaId id, long index) => false;

    public ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => Formed;

    public void Answered(LogNode node, in OutboxAction answer) { }

    public void Noted(LogNode node, in OutboxAction note) { }

    public void Send(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        SentMessages++;
        OnSend(from, to, message);
        var bytes = new ByteWriter();
        Assert.Equal(EntryRead.Here, codec.Encode(message, from.Memory, bytes));
        if (BlockedLinks.Contains((from.Id, to)) || Random.Chance(Conditions.Loss))
        {
            if (Random.Chance(0.1))
                Schedule.After(Random.Below(2_000), () => Notify((TNode)from, new Undelivered(to)));
            return;
        }
        var sender = new Sender(from.Id, from.Directory, (long)from.Run);
        for (int copies = Random.Chance(Conditions.Duplicate) ? 2 : 1; copies > 0; copies--)
            Schedule.After(Random.Chance(Conditions.Late) ? Random.Between(3_000, 400_000) : Draw(Conditions.DelayMicros), () =>
                Arrive(this[to.Value], sender, bytes)
            );
    }

    /// <summary>Checks an outgoing message against the invariants that span nodes.</summary>
    protected abstract void OnSend(LogNode from, ReplicaId to, ProtocolMessage message);

    /// <summary>Creates the nodes as one group, and starts each within the next 50 ms.</summary>
    protected void Form(int members, Func<ReplicaId, ulong, TNode> create)
    {
        Nodes.AddRange(Enumerable.Range(1, members).Select(id => create(new ReplicaId((byte)id), (ulong)id * 1000)));
        Formed = new ConfigurationAt(
            0,
            new ClusterConfiguration(Nodes.Select(n => new ConfiguredMember(n.Id, n.Directory, true, $"{n.Id}")))
        );
        foreach (var node in Nodes)
        {
            node.Formed = Formed;
            _machines[node.Id] = new Machine(Random.Below(1_000_000_000), new Alarm(Schedule, () => Wake(node)));
            Schedule.After(Random.Below(50_000), () => Start(node));
        }
    }

    protected void Start(TNode node)
    {
        if (node.Up)
            return;
        var machine = _machines[node.Id];
        (machine.IsSyncing, machine.PausedUntil) = (false, 0);
        node.Start(ClockOf(node), Random.Next());
        AfterStep(node);
        AnnounceLinks(node);
    }

    protected void AnnounceLinks(TNode node)
    {
        foreach (var other in Nodes.Where(other => other != node))
        {
            AnnounceLink(other, node);
            AnnounceLink(node, other);
        }
    }

    protected void Pause(TNode node, long micros)
    {
        var machine = _machines[node.Id];
        (machine.PausedUntil, machine.PauseMicros) = (Now + micros, micros);
    }

    protected void Notify(TNode node, HostMessage message) => Step(node, () => node.Receive(ClockOf(node), Sender.Host, message));

    protected string Describe() => string.Concat(Nodes.Select(node => $"\n  {node}"));

    private Instant ClockOf(TNode node) => new(Now + _machines[node.Id].ClockOffset, 0);

    private long Draw((long Min, long Max) range) => Random.Between(range.Min, range.Max);

    private void AnnounceLink(TNode node, TNode peer)
    {
        if (!peer.Up || BlockedLinks.Contains((peer.Id, node.Id)))
            return;
        Schedule.After(Random.Below(3_000), () =>
        {
            if (peer.Up)
                Notify(node, new LinkUp(peer.Id, peer.Directory, peer.Run));
        });
    }

    private void Arrive(TNode node, Sender sender, ByteWriter bytes)
    {
        var machine = _machines[node.Id];
        bool isOld = machine.PausedUntil > Now && machine.PauseMicros > Limits.MaxCountedGapMicros;
        Step(node, () =>
        {
            var message = codec.Decode(bytes.Written, node.Chunks, default);
            Assert.NotNull(message);
            node.Receive(ClockOf(node), sender with { Old = isOld }, message);
        });
    }

    private void Wake(TNode node)
    {
        var machine = _machines[node.Id];
        if (machine.PausedUntil > Now)
            machine.Timer.Set(machine.PausedUntil + 1); // after the messages that waited for the end of the pause
        else
            Step(node, () =>
            {
                if (node.Protocol.NextWake <= ClockOf(node).Micros)
                    node.Wake(ClockOf(node));
            });
    }

    /// <summary>Runs a step of a node at once, or after its pause unless it has restarted by then.</summary>
    private void Step(TNode node, Action step)
    {
        if (!node.Up)
            return;
        long pausedUntil = _machines[node.Id].PausedUntil;
        if (pausedUntil > Now)
        {
            StepAt(pausedUntil, node, step);
            return;
        }
        step();
        AfterStep(node);
    }

    private void StepAt(long micros, TNode node, Action step)
    {
        ulong run = node.Run;
        Schedule.At(micros, () =>
        {
            if (node.Run == run)
                Step(node, step);
        });
    }

    private void AfterStep(TNode node)
    {
        var machine = _machines[node.Id];
        if (Random.Chance(0.01))
            node.Fork(ClockOf(node));
        if (node.Protocol.NextWake != Instant.Never)
            machine.Timer.SetEarlier(node.Protocol.NextWake - machine.ClockOffset);
        if (node.Pending > 0 && !machine.IsSyncing)
            BeginSync(node, machine);
    }

    private void BeginSync(TNode node, Machine machine)
    {
        machine.IsSyncing = true;
        int writes = Conditions.DiskStall > 0 ? (int)Random.Between(1, node.Pending + 1) : node.Pending;
        long micros = Random.Chance(Conditions.DiskStall) ? Random.Between(50_000, 700_000) : Draw(Conditions.SyncMicros);
        StepAt(Now + micros, node, () =>
        {
            machine.IsSyncing = false;
            node.Sync(ClockOf(node), writes);
        });
    }

    private sealed record Machine(long ClockOffset, Alarm Timer)
    {
        public long PausedUntil { get; set; }

        public long PauseMicros { get; set; }

        public bool IsSyncing { get; set; }
    }
}
