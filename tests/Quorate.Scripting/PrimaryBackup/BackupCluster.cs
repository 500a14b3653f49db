using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Invariants;

namespace Quorate.Scripting;

/// <summary>
/// Runs primary-backup replicas and the root's catalog row step by step. Messages, writes and requests stay pending until the caller
/// completes them. If a call names replicas, the others neither send nor receive during it.
/// </summary>
internal sealed class BackupCluster : IBackupEnvironment, IPrimaryBackupWitness
{
    internal readonly record struct Sent(int From, int To, ProtocolMessage Message, byte[] Bytes);

    private readonly List<Sent> _inFlight = [];
    private readonly PrimaryBackupCodec _codec = new();
    private readonly SortedDictionary<long, (AnswerKind Kind, long Position)> _answers = [];
    private long _proposal;
    private int _stalledDisk;

    public BackupCluster(int members, byte minInSync = 1, ReplicationMode mode = ReplicationMode.Sync, PrimaryBackupOptions? options = null)
    {
        Options = options ?? new PrimaryBackupOptions();
        Nodes = [.. Enumerable.Range(1, members).Select(i => new BackupNode(new ReplicaId((byte)i), (ulong)i, this))];
        Row = View.CreateInitial(Nodes.Select(n => new ReplicaIncarnation(n.Id, n.Directory, 0)), minInSync, mode);
        Invariants = new PrimaryBackupGlobalInvariants(this, Row);
        foreach (var node in Nodes)
            Start(node.Id.Value);
        Settle();
        if (members > 0)
            TakeOver(1);
    }

    public PrimaryBackupOptions Options { get; }
    public BackupNode[] Nodes { get; }
    IReadOnlyList<BackupNode> IBackupEnvironment.Nodes => Nodes;
    public View Row { get; private set; }
    public PrimaryBackupGlobalInvariants Invariants { get; }
    public long Now { get; private set; } = 1_000_000;

    /// <summary>The requests that the root has not decided yet.</summary>
    public List<(int By, ViewRequest Request)> Requests { get; } = [];

    /// <summary>The latest report of each replica.</summary>
    public SortedDictionary<int, ViewRequest> Reports { get; } = [];

    public BackupNode this[int member] => Nodes[member - 1];

    private Instant Time => new(Now, 0);

    // ---- Starting and stopping

    public void Start(int member) => this[member].Start(Time, (ulong)member);

    /// <summary>Stops a replica. Only its first <paramref name="survive"/> pending writes reach the disk.</summary>
    public void Crash(int member, int survive = 0)
    {
        this[member].Crash(survive);
        _inFlight.RemoveAll(f => f.To == member);
    }

    // ---- The root

    public ViewResult Decide(ViewRequest request)
    {
        var result = ViewRules.Decide(Row, request);
        if (ReferenceEquals(result.View, Row))
            return result;
        Row = result.View;
        Invariants.Ruled(Row);
        return result;
    }

    /// <summary>Elects a replica as if all other in-sync replicas were silent.</summary>
    public ViewResult Elect(int member) =>
        Decide(Named(ViewRequestKind.Elect, member) with { Silent = [.. Row.InSync.Where(s => s != this[member].Incarnation)] });

    /// <summary>Creates a request about a replica that refers to the current row.</summary>
    public ViewRequest Named(ViewRequestKind kind, int member) =>
        new(kind, Of: this[member].Incarnation) { Term = Row.Term, Version = Row.Version };

    /// <summary>Elects a replica, and runs the named replicas (or all) until old leases have expired and its term is open.</summary>
    public void TakeOver(int member, params int[] among)
    {
        Elect(member);
        Pass(2 * Options.GrantMicros, among);
        Invariant.That(this[member].State.TermIsOpen, "Progress", $"{member} did not open its term: {Row}");
    }

    public void SendView(int member) => this[member].Receive(Time, Sender.Host, new Told(Row.Encode()));

    // ---- Proposals

    /// <summary>Proposes a command and returns the last index of the replica's log.</summary>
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

    /// <summary>Stores the delivered state as a snapshot.</summary>
    public void TakeSnapshot(int member)
    {
        var node = this[member];
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        node.Receive(Time, Sender.Host, new SnapshotStored(new SnapshotIdentity(node.Delivered, term, node.Digest)));
    }

    // ---- Progress

    /// <summary>Completes the messages, writes and requests of the named replicas until they are idle.</summary>
    public void Settle(params int[] among) => Settle(true, among);

    public void Settle(bool decides, params int[] among)
    {
        for (int round = 0; round < 10_000; round++)
        {
            bool moved = false;
            foreach (var node in Nodes)
            {
                if (!node.Up || !Includes(among, node.Id.Value))
                    continue;
                if (node.Pending > 0 && node.Id.Value != _stalledDisk)
                    node.Sync(Time, node.Pending);
            }
            moved |= Deliver(f => Includes(among, f.From) && Includes(among, f.To));
            if (decides)
                moved |= Answer(among);
            if (!moved && !Array.Exists(Nodes, n => n.Up && n.Pending > 0 && Includes(among, n.Id.Value) && n.Id.Value != _stalledDisk))
                return;
        }
        throw new InvariantException("Progress", "the cluster does not become idle");
    }

    /// <summary>Advances the time for all replicas, while only the named ones can communicate.</summary>
    public void Pass(long micros, params int[] among) => Pass(micros, true, among);

    /// <summary>Advances the time in the same way. Without <paramref name="decides"/>, the root receives nothing.</summary>
    public void Pass(long micros, bool decides, params int[] among)
    {
        for (long until = Now + micros; Now < until; )
        {
            Now += 5_000;
            foreach (var node in Nodes)
                if (node.Up && node.Core.NextWake <= Now)
                    node.Wake(Time);
            Settle(decides, among);
            _inFlight.RemoveAll(f => !Includes(among, f.From) || !Includes(among, f.To)); // lost
        }
    }

    /// <summary>Advances the time until a replica sends its heartbeats, which stay in flight.</summary>
    public void SendHeartbeat(int member)
    {
        long round = this[member].State.Round;
        while (this[member].State.Round == round)
        {
            Now += 1_000;
            if (this[member].Core.NextWake <= Now)
                this[member].Wake(Time);
        }
    }

    /// <summary>Advances the time while a replica reaches neither the others nor the root.</summary>
    public void PassAlone(long micros, int member) => Pass(micros, false, member);

    /// <summary>Advances the time while the disk of one replica stalls.</summary>
    public void PassWithoutDisk(long micros, int member)
    {
        _stalledDisk = member;
        Pass(micros);
        _stalledDisk = 0;
    }

    public void SyncDisk(int member) => this[member].Sync(Time, this[member].Pending);

    /// <summary>Decides the requests of the named replicas, and sends them the row.</summary>
    public bool Answer(params int[] among)
    {
        bool any = false;
        for (int i = 0; i < Requests.Count; i++)
        {
            var (by, request) = Requests[i];
            if (!Includes(among, by))
                continue;
            Requests.RemoveAt(i--);
            Decide(request);
        }
        foreach (var node in Nodes)
        {
            if (!node.Up || !Includes(among, node.Id.Value) || node.State.View.Version >= Row.Version)
                continue;
            SendView(node.Id.Value);
            any = true;
        }
        return any;
    }

    /// <summary>Delivers the matching messages in order. Returns whether there were any.</summary>
    public bool Deliver(Func<(int From, int To, ProtocolMessage Message), bool> fits)
    {
        bool any = false;
        int arrived = 0;
        for (int i = 0; i < _inFlight.Count; )
        {
            var f = _inFlight[i];
            if (!fits((f.From, f.To, f.Message)))
            {
                i++;
                continue;
            }
            _inFlight.RemoveAt(i);
            any = true;
            Invariant.That(++arrived < 10_000, "Progress", $"endless messages: {f.From} to {f.To} {f.Message.GetType().Name}");
            Arrive(f);
            i = 0;
        }
        return any;
    }

    public void Lose(Func<(int From, int To, ProtocolMessage Message), bool> fits) =>
        _inFlight.RemoveAll(f => fits((f.From, f.To, f.Message)));

    /// <summary>Removes messages from the network. <see cref="Return"/> puts them back.</summary>
    public List<Sent> Keep(Func<(int From, int To, ProtocolMessage Message), bool> fits)
    {
        var kept = _inFlight.FindAll(f => fits((f.From, f.To, f.Message)));
        _inFlight.RemoveAll(f => fits((f.From, f.To, f.Message)));
        return kept;
    }

    public void Return(List<Sent> kept) => _inFlight.AddRange(kept);

    private void Arrive(in Sent f)
    {
        var to = this[f.To];
        if (!to.Up)
            return;
        var body = f.Message is BodyMessage m ? m.Body : default;
        var message = _codec.Decode(f.Bytes, to.Chunks, body) ?? throw new InvariantException("CodecWhole", "a message cannot be decoded");
        to.Receive(Time, new Sender(this[f.From].Id, this[f.From].Directory), message);
    }

    private static bool Includes(int[] among, int member) => among.Length == 0 || Array.IndexOf(among, member) >= 0;

    // ---- ILogEnvironment

    void ILogEnvironment.Send(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        Invariants.OnSend(from.Id, from.Directory, message);
        var bytes = new ByteWriter();
        if (_codec.Encode(message, from.Memory, bytes) != EntryRead.Here)
            return;
        _inFlight.Add(new Sent(from.Id.Value, to.Value, message, bytes.Written.ToArray()));
    }

    void ILogEnvironment.Asked(LogNode node, in Payload question)
    {
        var request = ViewRequest.Decode(question.Span) ?? throw new InvariantException("CodecWhole", "a request cannot be decoded");
        Invariant.That(question.Span.SequenceEqual(request.Encode().Span), "CodecWhole", $"{request} changes when it is encoded again");
        if (request.Kind == ViewRequestKind.Report)
            Reports[node.Id.Value] = request;
        else
            Requests.Add((node.Id.Value, request));
    }

    void ILogEnvironment.Answered(LogNode node, in OutboxAction answer) => _answers[answer.Proposal] = (answer.Answer, answer.A);

    void ILogEnvironment.Noted(LogNode node, in OutboxAction note) { }

    ConfigurationAt ILogEnvironment.SnapshotConfiguration(in SnapshotIdentity snapshot) => new(0, ClusterConfiguration.None);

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
