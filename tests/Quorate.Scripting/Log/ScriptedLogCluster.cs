using System.Globalization;
using System.Text;

namespace Quorate.Scripting;

/// <summary>
/// Runs a script on real cores and returns a transcript. Nothing happens except by a command, and the output of each command is indented
/// below it. README.md lists the commands.
/// </summary>
internal abstract class ScriptedLogCluster<TNode> : ILogEnvironment
    where TNode : LogNode
{
    private readonly List<(ReplicaId From, ReplicaId To, Sender Sender, byte[] Bytes, BodyHandle Body)> _wire = [];
    private readonly Dictionary<string, (ReplicaId To, Sender Sender, byte[] Bytes, BodyHandle Body)> _kept = [];
    private readonly Dictionary<SnapshotIdentity, ConfigurationAt> _snapshots = [];
    private readonly SortedDictionary<byte, TNode> _nodes = [];
    private readonly Dictionary<TNode, long> _clock = [];
    private readonly HashSet<TNode> _stalled = [],
        _quiet = [];
    private readonly HashSet<string> _cut = [];
    private readonly StringBuilder _transcript = new();
    private long _proposal;

    protected IEnumerable<TNode> Nodes => _nodes.Values;

    /// <summary>Returns whether <c>settle</c> skips a node.</summary>
    protected bool IsQuiet(TNode node) => _quiet.Contains(node);

    protected abstract IProtocolCodec Codec { get; }

    protected abstract TNode CreateNode(ReplicaId id, ulong directory);

    protected abstract long NextWake(TNode node);

    /// <summary>Formats a message for the transcript.</summary>
    protected abstract string Format(ProtocolMessage message);

    /// <summary>Checks an outgoing message against the global invariants.</summary>
    protected abstract void OnSend(TNode from, ReplicaId to, ProtocolMessage message);

    /// <summary>Returns the actual value for <c>expect WHAT ...</c>, or null if the protocol has no such expectation.</summary>
    protected abstract string? Find(string what, string[] words);

    /// <summary>Runs a protocol-specific command. Returns false if there is no such command.</summary>
    protected virtual bool TryRunCommand(string[] words) => false;

    /// <summary>Signs an outgoing message, if the protocol requires it.</summary>
    protected virtual ProtocolMessage Seal(TNode from, ProtocolMessage message) => message;

    /// <summary>Passes an incoming message through the host to the core.</summary>
    protected virtual void Receive(TNode to, Sender sender, ProtocolMessage message) => to.Receive(Now(to), sender, message);

    /// <summary>Encodes a command as the host would propose it.</summary>
    protected virtual Payload PayloadOf(TNode node, string text) => Payload.Of(Encoding.UTF8.GetBytes(text));

    /// <summary>Returns the transcript line for an outgoing message, or null to omit it.</summary>
    protected virtual string? LineOf(TNode from, ReplicaId to, ProtocolMessage message) => $"{from.Id}->{to} {Format(message)}";

    protected virtual long WallMillisAt(long micros) => 0;

    /// <summary>The time between the start of the cluster and the next command.</summary>
    protected virtual long FirstPauseMicros => 160_000;

    public string Execute(string script)
    {
        bool broken = false;
        foreach (string line in script.Split('\n'))
        {
            if (line.StartsWith(' '))
                continue; // the output of the previous run
            string command = line.TrimEnd();
            _transcript.Append(command).Append('\n');
            if (broken || command.Length == 0 || command[0] == '#')
                continue; // the remaining commands are copied but not run
            try
            {
                RunCommand(command.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                Write($"BROKEN: {e.Message}");
                broken = true;
            }
        }
        return _transcript.ToString().TrimEnd('\n') + "\n";
    }

    private void RunCommand(string[] words)
    {
        switch (words[0])
        {
            case "cluster":
                Cluster(int.Parse(words[1], CultureInfo.InvariantCulture));
                break;
            case "join":
                Join(words[1]);
                break;
            case "pass" when words.Length > 2:
                _clock[Node(words[2])] += long.Parse(words[1], CultureInfo.InvariantCulture) * 1000;
                break;
            case "pass":
                Pass(long.Parse(words[1], CultureInfo.InvariantCulture) * 1000);
                break;
            case "wake":
                WakeUp(Node(words[1]));
                break;
            case "beat":
                Step(Node(words[1]), Limits.HeartbeatMicros);
                break;
            case "deliver":
                Deliver(words[1], words.Length > 2 ? int.Parse(words[2], CultureInfo.InvariantCulture) : int.MaxValue);
                break;
            case "drop":
                Take(words[1]);
                break;
            case "keep":
                Keep(words[1], words[2]);
                break;
            case "replay":
                Replay(words[1]);
                break;
            case "sync":
                Node(words[1])
                    .Sync(Now(Node(words[1])), words.Length > 2 ? int.Parse(words[2], CultureInfo.InvariantCulture) : int.MaxValue);
                break;
            case "disk" when words[2] == "hold":
                _stalled.Add(Node(words[1]));
                break;
            case "disk":
                _stalled.Remove(Node(words[1]));
                break;
            case "quiet":
                _quiet.Add(Node(words[1]));
                break;
            case "unquiet":
                _quiet.Remove(Node(words[1]));
                break;
            case "settle":
                Settle(words.Length > 1 ? int.Parse(words[1], CultureInfo.InvariantCulture) : 0);
                break;
            case "run" when words.Length > 2:
                RunFor(long.Parse(words[1], CultureInfo.InvariantCulture) * 1000, [.. words[2].Split(',').Select(Node)]);
                break;
            case "cut":
                _cut.Add(words[1]);
                break;
            case "heal":
                _cut.Remove(words[1]);
                break;
            case "propose":
                Propose(words[1], new Proposal(++_proposal, ProposalKind.Command, PayloadOf(Node(words[1]), words[2]), Counts: true));
                break;
            case "read":
                Propose(words[1], new Proposal(++_proposal, ProposalKind.Read));
                break;
            case "transfer":
                Propose(words[1], new Proposal(++_proposal, ProposalKind.Transfer, Target: Node(words[2]).Id));
                break;
            case "configure":
                Propose(words[1], new Proposal(++_proposal, ProposalKind.Configuration, Configuration: Parse(words[2])));
                break;
            case "unstored":
                Unstored(words[1]);
                break;
            case "hint":
                Notify(words[1], new LinkDown(Node(words[2]).Id));
                break;
            case "snapshot":
                Snapshot(Node(words[1]));
                break;
            case "crash":
                Node(words[1]).Crash(0);
                break;
            case "wipe":
                Node(words[1]).Wipe(Node(words[1]).Directory + 1);
                break;
            case "damage":
                Damage(Node(words[1]), words[2].Split('-'));
                break;
            case "accept-loss":
                Notify(
                    words[1],
                    new AcceptLoss(Numbered(), [.. words[2].Split(',').Select(w => long.Parse(w, CultureInfo.InvariantCulture))])
                );
                break;
            case "restart":
                Node(words[1]).Start(Now(Node(words[1])), 7);
                break;
            case "expect":
                Expect(words);
                break;
            default:
                if (!TryRunCommand(words))
                    throw new InvalidOperationException($"no such command: {words[0]}");
                break;
        }
    }

    private void Cluster(int count)
    {
        for (int i = 1; i <= count; i++)
            Make(i);
        var formed = new ConfigurationAt(0, Form([.. _nodes.Values.Select(n => new ConfiguredMember(n.Id, n.Directory, true, $"{n.Id}"))]));
        foreach (var n in _nodes.Values)
        {
            n.Formed = formed;
            n.Start(Now(n), (ulong)n.Id.Value);
        }
        Pass(FirstPauseMicros);
    }

    protected virtual ClusterConfiguration Form(ConfiguredMember[] members) => new(members);

    /// <summary>Advances all clocks without firing timers.</summary>
    private void Pass(long micros)
    {
        foreach (var n in _nodes.Values)
            _clock[n] += micros;
    }

    private void Join(string name)
    {
        var node = Make(int.Parse(name.AsSpan(1), CultureInfo.InvariantCulture));
        node.Start(Now(node), 1);
    }

    private TNode Make(int i)
    {
        var node = CreateNode(new ReplicaId((byte)i), (ulong)i * 1000);
        _nodes.Add((byte)i, node);
        _clock[node] = 1_000_000;
        return node;
    }

    private ClusterConfiguration Parse(string list) =>
        Form([
            .. list.Split(',')
                .Select(w =>
                {
                    var node = Node("n" + w.TrimEnd('?'));
                    return new ConfiguredMember(node.Id, node.Directory, !w.EndsWith('?'), $"{node.Id}");
                }),
        ]);

    /// <summary>Advances one node's clock until a timer produces output.</summary>
    private void WakeUp(TNode node)
    {
        int before = _transcript.Length;
        for (int i = 0; i < 40 && _transcript.Length == before; i++)
            Step(node, NextWake(node) - _clock[node]);
    }

    /// <summary>Advances the clocks of these nodes together, and settles the cluster after each timer.</summary>
    private void RunFor(long micros, TNode[] nodes)
    {
        while (
            nodes.MinBy(n => NextWake(n) - _clock[n]) is { } next
            && Math.Max(1, NextWake(next) - _clock[next]) is var wait
            && wait <= micros
        )
        {
            micros -= wait;
            foreach (var n in nodes)
                _clock[n] += wait;
            next.Wake(Now(next));
            Settle();
        }
        foreach (var n in nodes)
            _clock[n] += micros;
    }

    protected void Step(TNode node, long micros)
    {
        _clock[node] += Math.Max(0, micros);
        node.Wake(Now(node));
    }

    private static void Damage(TNode node, string[] range) =>
        node.Damage(long.Parse(range[0], CultureInfo.InvariantCulture), long.Parse(range[^1], CultureInfo.InvariantCulture));

    private long Numbered()
    {
        Write($"#{++_proposal}");
        return _proposal;
    }

    private void Propose(string name, Proposal proposal)
    {
        Write($"#{proposal.Id}");
        Node(name).Propose(Now(Node(name)), proposal);
    }

    protected void Notify(string name, HostMessage message) => Node(name).Receive(Now(Node(name)), Sender.Host, message);

    /// <summary>Reports that a snapshot arrived completely but could not be stored.</summary>
    private void Unstored(string link)
    {
        var w = Take(link, 1).Single();
        Notify(w.To.ToString(), new ReceiveFailed(w.From, w.Body.Snapshot));
    }

    private void Snapshot(TNode node)
    {
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        var identity = new SnapshotIdentity(node.Delivered, term, node.Digest);
        _snapshots[identity] = node.DeliveredConfiguration;
        node.Receive(Now(node), Sender.Host, new SnapshotStored(identity));
    }

    /// <summary>Delivers messages and completes writes until the cluster is idle, or for the given number of rounds.</summary>
    protected void Settle(int rounds = 0)
    {
        for (int round = 0; round < (rounds == 0 ? 10_000 : rounds); round++)
        {
            bool moved = false;
            foreach (var node in _nodes.Values)
            {
                if (!node.Up || _quiet.Contains(node) || _stalled.Contains(node) || node.Pending == 0)
                    continue;
                node.Sync(Now(node), int.MaxValue);
                moved = true;
            }
            int at = _wire.FindIndex(w => !_quiet.Contains(_nodes[w.To.Value]) && !_quiet.Contains(_nodes[w.From.Value]));
            if (at >= 0)
            {
                var w = _wire[at];
                _wire.RemoveAt(at);
                Arrive(w.To, w.Sender, w.Bytes, w.Body);
                moved = true;
            }
            if (!moved)
                return;
        }
        if (rounds == 0)
            throw new InvalidOperationException("the cluster does not become idle");
    }

    private void Deliver(string link, int count)
    {
        foreach (var w in Take(link, count))
            Arrive(w.To, w.Sender, w.Bytes, w.Body);
    }

    private List<(ReplicaId From, ReplicaId To, Sender Sender, byte[] Bytes, BodyHandle Body)> Take(string link, int count = int.MaxValue)
    {
        var ends = link.Split("->");
        var taken = _wire.Where(w => Fits(ends[0], w.From) && Fits(ends[1], w.To)).Take(count).ToList();
        foreach (var w in taken)
            _wire.Remove(w);
        return taken;

        static bool Fits(string name, ReplicaId id) => name == "*" || name == id.ToString();
    }

    private void Keep(string link, string name)
    {
        var w = Take(link, 1).Single();
        _kept[name] = (w.To, w.Sender, w.Bytes, w.Body);
    }

    private void Replay(string name) => Arrive(_kept[name].To, _kept[name].Sender, _kept[name].Bytes, _kept[name].Body);

    private void Arrive(ReplicaId to, Sender sender, byte[] bytes, BodyHandle body)
    {
        var node = _nodes[to.Value];
        if (!node.Up)
            return;
        Receive(node, sender, Codec.Decode(bytes, node.Chunks, body)!);
    }

    private void Expect(string[] words)
    {
        string found = words[1] switch
        {
            "log" => words[2] + " " + string.Join(",", Terms(Node(words[2]).Memory.Map)),
            "delivered" => words[2] + " " + Node(words[2]).Delivered,
            _ => Find(words[1], words) ?? throw new InvalidOperationException($"no such expectation: {words[1]}"),
        };
        string wanted = string.Join(" ", words.Skip(2));
        if (found != wanted)
            throw new InvalidOperationException($"expected {words[1]} {wanted}, found {found}");
    }

    private IEnumerable<string> Terms(LogMap map)
    {
        if (map.BeginIndex > 0)
            yield return $"({map.BeginIndex}:{Format(map.BeginTerm)})";
        for (long i = map.First; i <= map.Last; i++)
            if (map.TryTermOf(i, out ulong term))
                yield return Format(term);
    }

    /// <summary>Formats a term for the transcript.</summary>
    protected virtual string Format(ulong term) => term.ToString(CultureInfo.InvariantCulture);

    protected TNode Node(string name) => _nodes[byte.Parse(name.AsSpan(1), CultureInfo.InvariantCulture)];

    protected TNode Node(ReplicaId id) => _nodes[id.Value];

    protected Instant Now(TNode node) => new(_clock[node], WallMillisAt(_clock[node]));

    protected void Write(string line) => _transcript.Append("  ").Append(line.Replace("\n", "\n  ", StringComparison.Ordinal)).Append('\n');

    // ---- ILogEnvironment

    public void Send(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        var left = Seal((TNode)from, message);
        OnSend((TNode)from, to, left);
        if (LineOf((TNode)from, to, message) is { } line)
            Write(line);
        Post(from, to, left);
    }

    /// <summary>Puts a message in flight without checking it.</summary>
    protected void Post(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        if (_cut.Contains($"{from.Id}->{to}"))
            return;
        var bytes = new ByteWriter();
        var read = Codec.Encode(message, from.Memory, bytes);
        Invariant.That(read == EntryRead.Here, "CodecWhole", $"{from.Id} sends entries that it cannot read");
        var body = message is BodyMessage b ? b.Body with { Token = 1 } : default;
        _wire.Add((from.Id, to, new Sender(from.Id, from.Directory, (long)from.Run), bytes.Written.ToArray(), body));
    }

    public void Answered(LogNode node, in OutboxAction answer) =>
        Write(
            $"{node.Id} answers #{answer.Proposal} {answer.Answer}{(answer.Answer == AnswerKind.ReadAt ? $" {answer.A}" : "")}{(answer.Text is null ? "" : $": {answer.Text}")}"
        );

    public void Noted(LogNode node, in OutboxAction note)
    {
        if (note.Fact.StartsWith("recovered", StringComparison.Ordinal))
            return;
        Write($"{node.Id} notes {note.Fact} {note.A}{(note.B != 0 || note.C != 0 ? $" {note.B}" : "")}{(note.C != 0 ? $" {note.C}" : "")}");
    }

    public virtual ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => _snapshots[snapshot];
}
