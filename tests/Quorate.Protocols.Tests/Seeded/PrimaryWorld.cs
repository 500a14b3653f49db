using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>The durable log on the ring: with changes of membership, snapshots, lost and damaged disks.</summary>
internal class PrimaryWorld : TotemWorld<TotemNode>, ITotemEnvironment, ITotemWitness
{
    private readonly Dictionary<SnapshotIdentity, ConfigurationAt> _snapshots = [];
    private readonly Dictionary<(ReplicaId, long), long> _reads = []; // by asker: what was delivered anywhere when it asked
    private readonly List<(ulong Epoch, long At)> _opened = [];
    private readonly HashSet<long> _promised = []; // commands that Standing offered to take
    private readonly long[] _permission;
    private long _nextId;

    public PrimaryWorld(ulong seed, Weather weather, TotemOptions? given = null)
        : base(seed, weather)
    {
        Invariants = new TotemGlobalInvariants(this);
        var options = given
            ?? new TotemOptions
            {
                TrailingBytes = Chance.Below(400),
                MessageBytes = (int)Chance.Between(1, 200),
                MaxMessages = (int)Chance.Between(1, 20),
                WindowMessages = (int)Chance.Between(10, 60),
                AcceleratedMessages = (int)Chance.Below(10),
                SupplyBytes = (int)Chance.Between(1, 300),
                FarBehindBytes = Chance.Between(100, 3_000),
                AheadBytes = Chance.Between(50, 1_000),
                CaughtUpBytes = 200,
                MaxUncommittedBytes = Chance.Between(100, 2_000),
                MaxEntryBytes = 100,
                MaxPendingReads = 20,
            };
        Nodes =
        [
            .. Enumerable
                .Range(1, weather.Members + weather.Spares)
                .Select(i => new TotemNode(new ReplicaId((byte)i), (ulong)i * 1000, options, this)),
        ];
        _permission = new long[Nodes.Length];
        var formed = new ConfigurationAt(
            0,
            new ClusterConfiguration(Nodes.Take(weather.Members).Select(n => new ConfiguredMember(n.Id, n.Directory, true, $"{n.Id}")))
        );
        foreach (var n in Nodes.Take(weather.Members))
            n.Formed = formed;
        Begin();
    }

    public TotemGlobalInvariants Invariants { get; }

    protected override IProtocolCodec Codec { get; } = new TotemCodec();

    public static PrimaryWorld Run(ulong seed, Weather? weather = null, Action<string>? log = null)
    {
        var world = new PrimaryWorld(seed, weather ?? Weather.Of(seed)) { Log = log };
        world.RunChaos();
        world.Heal();
        world.RunUntil(world.Now + 4_000_000);
        for (int patience = 0; patience < 200 && world.SomebodyIsFed(); patience++)
            world.RunUntil(world.Now + 100_000); // some take one entry at a time
        world.CheckProgress();
        return world;
    }

    // ---- Progress

    private string All() => "\n  " + string.Join("\n  ", Nodes.AsEnumerable());

    private void CheckProgress()
    {
        if (!CanDecide())
            return;
        var open = Nodes.Where(n => n.Up && n.Core.IsOpen).ToList();
        Invariant.That(open.Count > 0, "Progress", $"no ring decides though a quorum is well:{All()}");
        ulong epoch = open[0].Core.State.Epoch;
        for (int k = 0; k < 3; k++)
        {
            foreach (var n in open)
                if (n.Core.StatusAt(Local(n)).MayPropose >= 100)
                    Propose(n.Id.Value - 1, Command());
            RunUntil(Now + 300_000);
        }
        var any = open[0].Core.State;
        Invariant.That(
            open.All(n => n.Core.IsOpen && n.Core.State.Epoch == epoch),
            "StableRing",
            $"epoch {epoch} was open and nothing failed:{All()}"
        );
        Invariant.That(any.Commit == any.NextIndex - 1, "Progress", $"not everything is decided:{All()}");
        foreach (var m in any.Configuration.Members)
        {
            var node = Nodes[m.Id.Value - 1];
            if (node.Directory != m.Directory)
                continue;
            Invariant.That(
                node.Delivered == any.Commit && node.Digest == open[0].Digest,
                "Progress",
                $"{node.Id} delivered {node.Delivered} of {any.Commit}:{All()}"
            );
            if (m.Voter && any.Configuration.VoterCount > 1)
                Invariant.That(
                    node.Core.State.MayServeUntil > Local(node).Micros,
                    "Progress",
                    $"{node.Id} may not serve, by {Local(node).Micros - node.Core.State.MayServeUntil} micros:{All()}"
                );
        }
    }

    private bool SomebodyIsFed() => Nodes.Any(n => n.Up && !n.Core.State.Source.IsNone && n.Core.State.Commit < Invariants.DecidedLast);

    /// <summary>Some configuration that may rule can gather its voters: a wiped directory never counts again, and a mark may take the seat.</summary>
    private bool CanDecide()
    {
        foreach (var node in Nodes)
        {
            var c = node.Core.Configuration;
            int voters = c.VoterCount,
                well = c.Members.Count(m =>
                    m.Voter && Nodes[m.Id.Value - 1].Directory == m.Directory && Nodes[m.Id.Value - 1].Mark.Count == 0
                );
            if (voters > 0 && well < Quorums.Majorities.Of(voters))
                return false;
        }
        return true;
    }

    // ---- Faults

    protected override void MoreFaults(int n)
    {
        if (Weather.Snapshots)
            TakeSnapshot(n);
        if (Weather.Membership)
            ChangeMembership();
    }

    protected override void Crashed(TotemNode node)
    {
        _permission[node.Id.Value - 1] = 0;
        if (Weather.Wipes && Chance.Chance(0.15) && MayLose(node))
            node.Wipe(node.Directory + 1);
        else if (Weather.Damage && Chance.Chance(0.3) && Nodes.All(x => x.Directory % 1000 == 0) && node.Core.Configuration.VoterCount >= 2)
        {
            // Any number of members at a time: what is marked may stop them, and must not make them forget.
            long first = Math.Max(1, node.Disk.Map.Last - Chance.Below(5));
            node.Damage(first, first + Chance.Below(3));
        }
    }

    /// <summary>At most one directory is ever lost or damaged: more is more than the protocol bears.</summary>
    private bool MayLose(TotemNode node) =>
        Nodes.All(x => x == node || (x.Directory % 1000 == 0 && x.Mark.Count == 0))
        && node.Directory % 1000 == 0
        && node.Core.Configuration.VoterCount >= 3;

    private void TakeSnapshot(int n)
    {
        var node = Nodes[n];
        if (!node.Up || node.Delivered <= node.Core.State.Snapshot.Index || node.Delivered > node.Disk.Map.Last)
            return;
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        var identity = new SnapshotIdentity(node.Delivered, term, node.Digest);
        _snapshots[identity] = node.DeliveredConfiguration;
        ulong run = node.Run;
        At(Now + Chance.Below(60_000), () =>
        {
            if (node.Run == run)
                Hear(n, new SnapshotStored(identity));
        });
    }

    protected override bool StillTrue(TotemNode node, HostMessage message) =>
        message is not SnapshotStored s || s.Snapshot.Index > node.Core.State.Snapshot.Index;

    private void ChangeMembership()
    {
        if (Nodes.FirstOrDefault(n => n.Up && n.Core.IsOpen) is not { } some)
            return;
        var c = some.Core.Configuration;
        var node = Nodes[Chance.Below(Nodes.Length)];
        var known = c.Find(node.Id);
        ClusterConfiguration next;
        if (known is null || known.Directory != node.Directory)
            next = c.With(new ConfiguredMember(node.Id, node.Directory, false, $"{node.Id}"));
        else if (!known.Voter)
            next = Chance.Chance(0.8) ? c.With(known with { Voter = true }) : c.Without(node.Id);
        else if (c.VoterCount > 2)
            next = Chance.Chance(0.5) ? c.Without(node.Id) : c.With(known with { Voter = false });
        else
            return;
        Propose(some.Id.Value - 1, new Proposal(++_nextId, ProposalKind.Configuration, Configuration: next));
    }

    // ---- Clients

    protected override void ProposeSomething()
    {
        int n = (int)Chance.Below(Nodes.Length);
        var node = Nodes[n];
        if (!node.Up)
            return;
        if (Chance.Chance(0.3))
        {
            var read = new Proposal(++_nextId, ProposalKind.Read);
            _reads[(node.Id, read.Id)] = Invariants.DecidedLast;
            Propose(n, read);
            return;
        }
        for (int i = 0; i < Nodes.Length; i++)
            if (Nodes[i].Up && Nodes[i].Core.StatusAt(Local(Nodes[i])).MayPropose >= 100)
                ProposeCommands(i, [.. Enumerable.Range(0, (int)Chance.Between(1, 4)).Select(_ => Command())]);
    }

    private void ProposeCommands(int n, Proposal[] proposals)
    {
        int may = Nodes[n].Core.StatusAt(Local(Nodes[n])).MayPropose;
        if (proposals.Sum(p => p.Payload.Length) <= may)
            foreach (var p in proposals)
                _promised.Add(p.Id);
        Propose(n, proposals);
    }

    protected Proposal Command()
    {
        long id = ++_nextId;
        var bytes = new byte[8 + Chance.Below(20)];
        BitConverter.TryWriteBytes(bytes, id);
        return new Proposal(id, ProposalKind.Command, Payload.Of(bytes));
    }

    public override void Answered(LogNode node, in OutboxAction answer)
    {
        if (answer.Answer == AnswerKind.ReadAt && _reads.Remove((node.Id, answer.Proposal), out long least))
            Invariant.That(answer.A >= least, "ReadIndexFresh", $"{node.Id} reads at {answer.A}, {least} was delivered before it asked");
        Invariant.That(!_promised.Contains(answer.Proposal), "UncommittedBounded", "refused what Standing offered");
    }

    // ---- After each step

    protected override void After(int n)
    {
        var node = Nodes[n];
        if (Invariants.DecidedEpoch > (_opened.Count == 0 ? 0 : _opened[^1].Epoch))
            _opened.Add((Invariants.DecidedEpoch, Now));
        if (node.Up)
            CheckPermission(n, node);
        base.After(n);
    }

    private void CheckPermission(int n, TotemNode node)
    {
        var s = node.Core.State;
        if (s.MayServeUntil <= _permission[n])
            return;
        _permission[n] = s.MayServeUntil;
        long sentAt = s.MayServeUntil - Limits.ServeWithoutLeaderMicros - (Local(node).Micros - Now);
        Assert.True(sentAt <= Now, "a proof from the future");
        foreach (var (epoch, at) in _opened)
            TotemGlobalInvariants.Permitted(node.Id, s.Epoch, sentAt, epoch, at);
    }

    protected override void Leaves(TotemNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, message);

    protected override string Tell(ProtocolMessage message) => TotemMessageText.Format(message);

    // ---- Witness

    public override ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => _snapshots[snapshot];

    public LogMap? LogOf(ReplicaId id) => Nodes[id.Value - 1].Up ? Nodes[id.Value - 1].Core.State.Log : null;

    public LogMap? DurableLog(ReplicaId id, ulong directory) =>
        Nodes[id.Value - 1].Directory == directory ? Nodes[id.Value - 1].Disk.Map : null;

    public Promise DurablePromise(ReplicaId id) => Nodes[id.Value - 1].Disk.Promise;

    public bool IsDamaged(ReplicaId id, long index) => Nodes[id.Value - 1].Mark.Any(d => d.Index == index);
}
