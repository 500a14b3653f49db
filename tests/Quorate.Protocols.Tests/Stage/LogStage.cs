using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Quorate.Protocols.Tests.Stage;

/// <summary>
/// Plays a scenario: real cores, nothing moves but by command, everything that they ask is written down. A file holds commands at the margin and below each, indented, what came of it.
/// <code>
/// cluster 3 · pass 200 (milliseconds, nobody is woken) · pass 200 n1 (for its clock alone) · wake n1 · beat n1 · deliver n1->n2 [count] · drop n1->* · keep n1->n2 name / replay name · sync n1 [writes] · disk n1 hold|free · settle [rounds] · run 300 n1,n2 (milliseconds for these, woken whenever they want, settled after each) · cut n1->n2 / heal n1->n2 (one way) · quiet|unquiet n1 (settle without it)
/// damage n1 3[-4] (of who is down: the bytes rot, their headers survive) · accept-loss n1 3,4
/// propose n1 x · read n1 · configure n1 1,2,3,4 (4? is a learner) · transfer n1 n2 · hint n2 n1 · snapshot n1 · unstored n1->n2 (a snapshot that came whole and could not be stored) · crash n1 · restart n1 · join n4
/// expect log|delivered|mark ... · expect what the protocol adds
/// </code>
/// </summary>
internal abstract class LogStage<TNode> : ILogTheatre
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
    private readonly StringBuilder _said = new();
    private long _proposal;

    protected IEnumerable<TNode> Nodes => _nodes.Values;

    /// <summary>Whom <c>settle</c> leaves alone.</summary>
    protected bool IsQuiet(TNode node) => _quiet.Contains(node);

    protected abstract IProtocolCodec Codec { get; }

    protected abstract TNode MakeNode(ReplicaId id, ulong directory);

    protected abstract long NextWake(TNode node);

    /// <summary>A message in the words of the transcript.</summary>
    protected abstract string Tell(ProtocolMessage message);

    /// <summary>A message leaves for good: promises about all replicas are judged here.</summary>
    protected abstract void Leaves(TNode from, ReplicaId to, ProtocolMessage message);

    /// <summary>What <c>expect WHAT ...</c> finds; null: not the protocol's own word.</summary>
    protected abstract string? Find(string what, string[] words);

    /// <summary>A command that only this protocol knows; false when it is none.</summary>
    protected virtual bool DoMore(string[] words) => false;

    /// <summary>What a host makes of a message before it leaves: it signs, where a protocol asks for that.</summary>
    protected virtual ProtocolMessage Seal(TNode from, ProtocolMessage message) => message;

    /// <summary>What a host does with a message that came, before its core sees it.</summary>
    protected virtual void Hand(TNode to, Sender sender, ProtocolMessage message) => to.Receive(Now(to), sender, message);

    /// <summary>A command as its host proposes it.</summary>
    protected virtual Payload PayloadOf(TNode node, string text) => Payload.Of(Encoding.UTF8.GetBytes(text));

    /// <summary>A message that leaves, as a line of the transcript; null: nobody reads about it.</summary>
    protected virtual string? LineOf(TNode from, ReplicaId to, ProtocolMessage message) => $"{from.Id}->{to} {Tell(message)}";

    protected virtual long WallMillisAt(long micros) => 0;

    /// <summary>How long after the cluster's start the play begins.</summary>
    protected virtual long FirstPauseMicros => 160_000;

    public string Play(string script)
    {
        bool broken = false;
        foreach (string line in script.Split('\n'))
        {
            if (line.StartsWith(' '))
                continue; // what came of it the last time
            string command = line.TrimEnd();
            _said.Append(command).Append('\n');
            if (broken || command.Length == 0 || command[0] == '#')
                continue; // a broken play keeps its script
            try
            {
                Do(command.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                Say($"BROKEN: {e.Message}");
                broken = true;
            }
        }
        return _said.ToString().TrimEnd('\n') + "\n";
    }

    private void Do(string[] words)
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
                Hear(words[1], new LinkDown(Node(words[2]).Id));
                break;
            case "snapshot":
                Snapshot(Node(words[1]));
                break;
            case "crash":
                Node(words[1]).Crash(0);
                break;
            case "damage":
                Damage(Node(words[1]), words[2].Split('-'));
                break;
            case "accept-loss":
                Hear(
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
                if (!DoMore(words))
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

    /// <summary>Every clock goes on; nobody is woken.</summary>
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
        var node = MakeNode(new ReplicaId((byte)i), (ulong)i * 1000);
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

    /// <summary>Lets the node's own clock run until its timer made it do something.</summary>
    private void WakeUp(TNode node)
    {
        int before = _said.Length;
        for (int i = 0; i < 40 && _said.Length == before; i++)
            Step(node, NextWake(node) - _clock[node]);
    }

    /// <summary>Their clocks go on together.</summary>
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
        Say($"#{++_proposal}");
        return _proposal;
    }

    private void Propose(string name, Proposal proposal)
    {
        Say($"#{proposal.Id}");
        Node(name).Propose(Now(Node(name)), proposal);
    }

    protected void Hear(string name, HostMessage message) => Node(name).Receive(Now(Node(name)), Sender.Host, message);

    /// <summary>The body came whole, and the disk did not take it.</summary>
    private void Unstored(string link)
    {
        var w = Take(link, 1).Single();
        Hear(w.To.ToString(), new ReceiveFailed(w.From, w.Body.Snapshot));
    }

    private void Snapshot(TNode node)
    {
        node.Memory.Map.TryTermOf(node.Delivered, out ulong term);
        var identity = new SnapshotIdentity(node.Delivered, term, node.Digest);
        _snapshots[identity] = node.DeliveredConfiguration;
        node.Receive(Now(node), Sender.Host, new SnapshotStored(identity));
    }

    /// <summary>Until nothing moves any more, or so many rounds of it.</summary>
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
            throw new InvalidOperationException("it does not settle");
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
        Hand(node, sender, Codec.Decode(bytes, node.Chunks, body)!);
    }

    private void Expect(string[] words)
    {
        string found = words[1] switch
        {
            "log" => words[2] + " " + string.Join(",", Terms(Node(words[2]).Memory.Map)),
            "delivered" => words[2] + " " + Node(words[2]).Delivered,
            _ => Find(words[1], words) ?? throw new InvalidOperationException($"expect what: {words[1]}"),
        };
        string wanted = string.Join(" ", words.Skip(2));
        if (found != wanted)
            throw new InvalidOperationException($"expected {words[1]} {wanted}, found {found}");
    }

    private IEnumerable<string> Terms(LogMap map)
    {
        if (map.BeginIndex > 0)
            yield return $"({map.BeginIndex}:{Tell(map.BeginTerm)})";
        for (long i = map.First; i <= map.Last; i++)
            if (map.TryTermOf(i, out ulong term))
                yield return Tell(term);
    }

    /// <summary>A term in the words of the transcript.</summary>
    protected virtual string Tell(ulong term) => term.ToString(CultureInfo.InvariantCulture);

    protected TNode Node(string name) => _nodes[byte.Parse(name.AsSpan(1), CultureInfo.InvariantCulture)];

    protected TNode Node(ReplicaId id) => _nodes[id.Value];

    protected Instant Now(TNode node) => new(_clock[node], WallMillisAt(_clock[node]));

    protected void Say(string line) => _said.Append("  ").Append(line.Replace("\n", "\n  ", StringComparison.Ordinal)).Append('\n');

    // ---- What the nodes do

    public void Leave(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        var left = Seal((TNode)from, message);
        Leaves((TNode)from, to, left);
        if (LineOf((TNode)from, to, message) is { } line)
            Say(line);
        Post(from, to, left);
    }

    /// <summary>Puts a message on the wire, whoever made it.</summary>
    protected void Post(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        if (_cut.Contains($"{from.Id}->{to}"))
            return;
        var bytes = new ByteWriter();
        Assert.Equal(EntryRead.Here, Codec.Encode(message, from.Memory, bytes));
        var body = message is BodyMessage b ? b.Body with { Token = 1 } : default;
        _wire.Add((from.Id, to, new Sender(from.Id, from.Directory, (long)from.Run), bytes.Written.ToArray(), body));
    }

    public void Answered(LogNode node, in OutboxAction answer) =>
        Say(
            $"{node.Id} answers #{answer.Proposal} {answer.Answer}{(answer.Answer == AnswerKind.ReadAt ? $" {answer.A}" : "")}{(answer.Text is null ? "" : $": {answer.Text}")}"
        );

    public void Noted(LogNode node, in OutboxAction note)
    {
        if (note.Text!.StartsWith("recovered", StringComparison.Ordinal))
            return;
        Say($"{node.Id} notes {note.Text} {note.A}{(note.B != 0 || note.C != 0 ? $" {note.B}" : "")}{(note.C != 0 ? $" {note.C}" : "")}");
    }

    public virtual ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => _snapshots[snapshot];
}

/// <summary>The folder of a protocol's transcripts. QUORATE_REWRITE=1 writes them anew; read them before they are committed.</summary>
internal static class Transcripts
{
    public static TheoryData<string> Names([CallerFilePath] string here = "") =>
        new(Directory.GetFiles(Folder(here), "*.txt").Select(f => Path.GetFileNameWithoutExtension(f)!).Order(StringComparer.Ordinal));

    /// <summary>Plays one as it stands, and compares what came of it.</summary>
    public static void PlayAsWritten(string name, Func<string, string> play, [CallerFilePath] string here = "")
    {
        string file = Path.Combine(Folder(here), name + ".txt"),
            written = File.ReadAllText(file),
            played = play(written);
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(file, played);
        else
            Assert.Equal(written, played);
        Assert.DoesNotContain("BROKEN", played, StringComparison.Ordinal);
    }

    /// <summary>Throws what breaks it: for planted bugs.</summary>
    public static void PlayWhole(string name, Func<string, string> play, [CallerFilePath] string here = "")
    {
        string played = play(File.ReadAllText(Path.Combine(Folder(here), name + ".txt")));
        if (played.IndexOf("BROKEN: ", StringComparison.Ordinal) is var at and >= 0)
            throw new InvalidOperationException(played[at..].Split('\n')[0]);
    }

    private static string Folder(string here) => Path.Combine(Path.GetDirectoryName(here)!, "Scenarios");
}
