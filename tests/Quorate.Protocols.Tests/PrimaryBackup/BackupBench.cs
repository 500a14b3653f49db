using Quorate.Protocols.PrimaryBackup;
using Quorate.Protocols.Tests.Stage;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>A replica on a bench: the real core under the least host.</summary>
internal sealed class BackupNode(ReplicaId id, ulong directory, BackupBench bench) : LogNode(id, directory, bench)
{
    private ulong _opened;
    private long _commit;

    public PrimaryBackupCore Core { get; private set; } = null!;
    public PrimaryBackupState State => Core.State;
    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (PrimaryBackupCore)value;
    }
    public ReplicaIncarnation Seat => new(Id, Directory, Run);

    protected override void MakeCore() => Core = new PrimaryBackupCore(bench.Options);

    protected override void OnStarted()
    {
        bench.All.Started(Id, Delivered);
        (_opened, _commit) = (0, 0);
    }

    protected override void OnPersisted(in OutboxAction verb, IReadOnlyList<Entry> entries)
    {
        if (verb.Persist != PersistKind.Append)
            return;
        Memory.Map.TryTermOf(verb.First - 1, out ulong before);
        for (int i = 0; i < entries.Count; i++)
        {
            bench.All.Appended(verb.First + i, verb.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
            before = verb.Term;
        }
    }

    protected override void OnDelivered(in EntryView entry) => bench.All.Delivered(Id, entry.Index, entry.Term, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => bench.All.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        if (!State.IsPrimary)
            return;
        bench.All.Orders(State.Self, State.Term);
        if (!State.TermIsOpen || (State.Term == _opened && State.Commit == _commit))
            return;
        if (State.Term != _opened)
            bench.All.Opened(State);
        (_opened, _commit) = (State.Term, State.Commit);
        foreach (var other in bench.Nodes)
            if (other.Up)
                PrimaryBackupGlobalInvariants.Answers(State, other.Core, bench.Now);
    }
}

/// <summary>
/// Replicas and the root's row, moved by hand: a message arrives, a disk finishes and a question is judged when the schedule
/// says so. Whoever is named in a call takes part in it; the others hear nothing and are not heard.
/// </summary>
internal sealed class BackupBench : ILogTheatre, IPrimaryBackupWitness
{
    internal readonly record struct Sent(int From, int To, ProtocolMessage Message, byte[] Bytes);

    private readonly List<Sent> _flying = [];
    private readonly PrimaryBackupCodec _codec = new();
    private readonly SortedDictionary<long, (AnswerKind Kind, long Position)> _answers = [];
    private long _proposal;
    private int _hangs;

    public BackupBench(int members, byte minInSync = 1, ReplicationMode mode = ReplicationMode.Sync, PrimaryBackupOptions? options = null)
    {
        Options = options ?? new PrimaryBackupOptions();
        Nodes = [.. Enumerable.Range(1, members).Select(i => new BackupNode(new ReplicaId((byte)i), (ulong)i, this))];
        Row = View.CreateInitial(Nodes.Select(n => new ReplicaIncarnation(n.Id, n.Directory, 0)), minInSync, mode);
        All = new PrimaryBackupGlobalInvariants(this, Row);
        foreach (var node in Nodes)
            Start(node.Id.Value);
        Settle();
        if (members > 0)
            TakeOver(1);
    }

    public PrimaryBackupOptions Options { get; }
    public BackupNode[] Nodes { get; }
    public View Row { get; private set; }
    public PrimaryBackupGlobalInvariants All { get; }
    public long Now { get; private set; } = 1_000_000;

    /// <summary>Questions that nobody judged yet.</summary>
    public List<(int By, ViewRequest Request)> Questions { get; } = [];

    /// <summary>The newest of each.</summary>
    public SortedDictionary<int, ViewRequest> Reports { get; } = [];

    public BackupNode this[int member] => Nodes[member - 1];

    private Instant Time => new(Now, 0);

    // ---- Lives

    public void Start(int member) => this[member].Start(Time, (ulong)member);

    /// <summary>Of the writes under way the first so many survive.</summary>
    public void Crash(int member, int survive = 0)
    {
        this[member].Crash(survive);
        _flying.RemoveAll(f => f.To == member);
    }

    // ---- The root

    public ViewResult Judge(ViewRequest request)
    {
        var verdict = ViewRules.Decide(Row, request);
        if (ReferenceEquals(verdict.View, Row))
            return verdict;
        Row = verdict.View;
        All.Ruled(Row);
        return verdict;
    }

    /// <summary>It finds the primary silent, and names another one.</summary>
    public ViewResult Elect(int member) =>
        Judge(Named(ViewRequestKind.Elect, member) with { Silent = [.. Row.InSync.Where(s => s != this[member].Seat)] });

    /// <summary>A request about this one that names the present row.</summary>
    public ViewRequest Named(ViewRequestKind kind, int member) =>
        new(kind, Of: this[member].Seat) { Term = Row.Term, Version = Row.Version };

    /// <summary>The same, and it is told, waits for old leases and opens its term with those that are named; nobody: with all.</summary>
    public void TakeOver(int member, params int[] among)
    {
        Elect(member);
        Pass(2 * Options.GrantMicros, among);
        Assert.True(this[member].State.TermIsOpen, $"{member} does not order: {Row}");
    }

    public void Tell(int member) => this[member].Receive(Time, Sender.Host, new Told(Row.Encode()));

    // ---- What replicas do

    /// <summary>Proposes a command; its number.</summary>
    public long Write(int member, byte value)
    {
        this[member].Propose(Time, new Proposal(++_proposal, ProposalKind.Command, Payload.Of([value, (byte)_proposal])));
        return this[member].State.Log.Last;
    }

    public long Read(int member)
    {
        this[member].Propose(Time, new Proposal(++_proposal, ProposalKind.Read));
        return _proposal;
    }

    public long HandOver(int member, int to)
    {
        this[member].Propose(Time, new Proposal(++_proposal, ProposalKind.Transfer, Target: this[to].Id));
        return _proposal;
    }

    public (AnswerKind Kind, long Position)? AnswerOf(long proposal) => _answers.TryGetValue(proposal, out var answer) ? answer : null;

    /// <summary>What it has delivered so far is stored as a snapshot.</summary>
    public void TakeSnapshot(int member)
    {
        var node = this[member];
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        node.Receive(Time, Sender.Host, new SnapshotStored(new SnapshotIdentity(node.Delivered, term, node.Digest)));
    }

    // ---- What moves

    /// <summary>Everything between those that are named, until nothing moves: messages, disks, questions and their answers.</summary>
    public void Settle(params int[] among) => Settle(true, among);

    public void Settle(bool judges, params int[] among)
    {
        for (int round = 0; round < 10_000; round++)
        {
            bool moved = false;
            foreach (var node in Nodes)
            {
                if (!node.Up || !Takes(among, node.Id.Value))
                    continue;
                if (node.Pending > 0 && node.Id.Value != _hangs)
                    node.Sync(Time, node.Pending);
            }
            moved |= Deliver(f => Takes(among, f.From) && Takes(among, f.To));
            if (judges)
                moved |= Answer(among);
            if (!moved && !Array.Exists(Nodes, n => n.Up && n.Pending > 0 && Takes(among, n.Id.Value) && n.Id.Value != _hangs))
                return;
        }
        Assert.Fail("it never comes to rest");
    }

    /// <summary>
    /// Time goes on for all, and only those that are named hear each other; without <paramref name="judges"/> the root hears
    /// nobody.
    /// </summary>
    public void Pass(long micros, params int[] among) => Pass(micros, true, among);

    public void Pass(long micros, bool judges, params int[] among)
    {
        for (long until = Now + micros; Now < until; )
        {
            Now += 5_000;
            foreach (var node in Nodes)
                if (node.Up && node.Core.NextWake <= Now)
                    node.Wake(Time);
            Settle(judges, among);
            _flying.RemoveAll(f => !Takes(among, f.From) || !Takes(among, f.To)); // lost
        }
    }

    /// <summary>Time goes on until this one sends its beacons, which stay on their way.</summary>
    public void Beat(int member)
    {
        long round = this[member].State.Round;
        while (this[member].State.Round == round)
        {
            Now += 1_000;
            if (this[member].Core.NextWake <= Now)
                this[member].Wake(Time);
        }
    }

    /// <summary>Time goes on, and this one hears nobody, the root neither.</summary>
    public void PassAlone(long micros, int member) => Pass(micros, false, member);

    /// <summary>Everything moves but this one's disk.</summary>
    public void PassWithoutDisk(long micros, int member)
    {
        _hangs = member;
        Pass(micros);
        _hangs = 0;
    }

    public void SyncDisk(int member) => this[member].Sync(Time, this[member].Pending);

    /// <summary>Judges what those that are named asked, and tells them the row.</summary>
    public bool Answer(params int[] among)
    {
        bool any = false;
        for (int i = 0; i < Questions.Count; i++)
        {
            var (by, request) = Questions[i];
            if (!Takes(among, by))
                continue;
            Questions.RemoveAt(i--);
            Judge(request);
        }
        foreach (var node in Nodes)
        {
            if (!node.Up || !Takes(among, node.Id.Value) || node.State.View.Version >= Row.Version)
                continue;
            Tell(node.Id.Value);
            any = true;
        }
        return any;
    }

    /// <summary>Messages that fit arrive, in their order; true when there was one.</summary>
    public bool Deliver(Func<(int From, int To, ProtocolMessage Message), bool> fits)
    {
        bool any = false;
        int arrived = 0;
        for (int i = 0; i < _flying.Count; )
        {
            var f = _flying[i];
            if (!fits((f.From, f.To, f.Message)))
            {
                i++;
                continue;
            }
            _flying.RemoveAt(i);
            any = true;
            Assert.True(++arrived < 10_000, $"messages beget messages: {f.From} to {f.To} {f.Message.GetType().Name}");
            Arrive(f);
            i = 0;
        }
        return any;
    }

    public void Lose(Func<(int From, int To, ProtocolMessage Message), bool> fits) =>
        _flying.RemoveAll(f => fits((f.From, f.To, f.Message)));

    /// <summary>Takes messages off the way; they may be put back with <see cref="Return"/>.</summary>
    public List<Sent> Keep(Func<(int From, int To, ProtocolMessage Message), bool> fits)
    {
        var kept = _flying.FindAll(f => fits((f.From, f.To, f.Message)));
        _flying.RemoveAll(f => fits((f.From, f.To, f.Message)));
        return kept;
    }

    public void Return(List<Sent> kept) => _flying.AddRange(kept);

    private void Arrive(in Sent f)
    {
        var to = this[f.To];
        if (!to.Up)
            return;
        var body = f.Message is BodyMessage m ? m.Body : default;
        var message = _codec.Decode(f.Bytes, to.Chunks, body);
        Assert.NotNull(message);
        to.Receive(Time, new Sender(this[f.From].Id, this[f.From].Directory), message);
    }

    private static bool Takes(int[] among, int member) => among.Length == 0 || Array.IndexOf(among, member) >= 0;

    // ---- What the nodes tell

    void ILogTheatre.Leave(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        All.OnSend(from.Id, from.Directory, message);
        var bytes = new ByteWriter();
        if (_codec.Encode(message, from.Memory, bytes) != EntryRead.Here)
            return;
        _flying.Add(new Sent(from.Id.Value, to.Value, message, bytes.Written.ToArray()));
    }

    void ILogTheatre.Asked(LogNode node, in Payload question)
    {
        var request = ViewRequest.Decode(question.Span);
        Assert.NotNull(request);
        Assert.Equal(question.Span, request.Encode().Span);
        if (request.Kind == ViewRequestKind.Report)
            Reports[node.Id.Value] = request;
        else
            Questions.Add((node.Id.Value, request));
    }

    void ILogTheatre.Answered(LogNode node, in OutboxAction answer) => _answers[answer.Proposal] = (answer.Answer, answer.A);

    void ILogTheatre.Noted(LogNode node, in OutboxAction note) { }

    ConfigurationAt ILogTheatre.SnapshotConfiguration(in SnapshotIdentity snapshot) => new(0, ClusterConfiguration.None);

    LogMap? IPrimaryBackupWitness.DurableLog(ReplicaId id, ulong directory) =>
        this[id.Value] is { } node && node.Directory == directory ? node.Disk.Map : null;

    LogMap? IPrimaryBackupWitness.LogOfPrimary(ulong term)
    {
        foreach (var node in Nodes)
            if (node is { Up: true, State.IsPrimary: true } && node.State.Term == term)
                return node.State.Log;
        return null;
    }
}
