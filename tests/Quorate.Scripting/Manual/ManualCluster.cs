namespace Quorate.Scripting;

/// <summary>A message that was sent and has not arrived yet.</summary>
internal sealed record PendingMessage(byte From, byte To, ProtocolMessage Message, ulong Directory)
{
    public override string ToString() => $"{Message.GetType().Name} n{From}->n{To}";
}

/// <summary>A core's answer to a proposal.</summary>
internal sealed record CoreAnswer(byte Node, long Proposal, AnswerKind Kind, Payload Result, string? Reason);

/// <summary>
/// Runs the cores of a protocol that has no replicated log. Every message and write stays pending until the caller completes it. Messages
/// pass through the codec. A crash discards the node's pending writes and the messages that wait for them.
/// </summary>
internal sealed class ManualCluster
{
    private readonly Func<IProtocolCore> _make;
    private readonly IProtocolCodec _codec;
    private readonly ClusterConfiguration _configuration;
    private readonly PayloadChunks _chunks = new();
    private readonly Node[] _nodes;
    private readonly ulong _seed;

    /// <summary>Creates stopped nodes. The first <paramref name="formed"/> are the initial members, or all of them if it is 0.</summary>
    public ManualCluster(int count, Func<IProtocolCore> make, IProtocolCodec codec, ulong seed = 1, int formed = 0)
    {
        _make = make;
        _codec = codec;
        _seed = seed;
        _configuration = new ClusterConfiguration(
            Enumerable
                .Range(1, formed == 0 ? count : formed)
                .Select(i => new ConfiguredMember(new ReplicaId((byte)i), DirectoryOf((byte)i), true, "n" + i))
        );
        _nodes = [.. Enumerable.Range(1, count).Select(i => new Node((byte)i))];
    }

    public List<PendingMessage> InFlight { get; } = [];
    public List<CoreAnswer> Answers { get; } = [];
    public long NowMicros { get; set; } = 1_000;
    public int Count => _nodes.Length;

    /// <summary>Called when a message is sent. Everything that it claims must be durable by then.</summary>
    public Action<byte, byte, ProtocolMessage> OnSend { get; set; } = (_, _, _) => { };

    public ClusterConfiguration Formed => _configuration;

    /// <summary>Called when a record becomes durable.</summary>
    public Action<byte, Payload> Recorded { get; set; } = (_, _) => { };

    /// <summary>Called after each step of a core.</summary>
    public Action<byte> Stepped { get; set; } = _ => { };

    /// <summary>Called for each action that a core requests.</summary>
    public Action<byte, OutboxAction> Asked { get; set; } = (_, _) => { };

    public IProtocolCore Core(int node) => _nodes[node - 1].Core!;

    public bool IsUp(int node) => _nodes[node - 1].Core is not null;

    public bool HasPending(int node) => _nodes[node - 1].Pending.Count > 0;

    public static ulong DirectoryOf(byte node) => 0xD000UL + node;

    public void StartAll()
    {
        foreach (var node in _nodes)
            Start(node.Id);
    }

    public void Start(int number)
    {
        var node = _nodes[number - 1];
        node.Run++;
        node.Core = _make();
        node.Outbox = new Outbox();
        node.Durable = default;
        var log = new LogMap();
        var configurations = new List<ConfigurationAt> { new(0, _configuration) };
        foreach (var (term, entry) in node.Log)
        {
            log.Append(term, entry.Payload.Length);
            if (entry.Kind == EntryKind.Configuration)
                configurations.Add(new ConfigurationAt(log.Last, ClusterConfiguration.Decode(entry.Payload.Span)!));
        }
        node.Core.Start(
            Now,
            new Recovered
            {
                Self = new ReplicaId(node.Id),
                Directory = node.Directory,
                Run = node.Run,
                Seed = _seed * 1000 + node.Id * 10UL + node.Run,
                Log = log,
                Configurations = configurations,
                Records = [.. RecordsOf(number)],
            },
            node.Outbox
        );
        Done(node);
    }

    public void Crash(int number)
    {
        var node = _nodes[number - 1];
        node.Core = null;
        node.Pending.Clear();
        node.Held.Clear();
    }

    /// <summary>Replaces a node's disk with an empty one. Returns the old disk for <see cref="PutBack"/>.</summary>
    public (ulong Directory, List<(ulong, Entry)> Log) Wipe(int number, ulong directory)
    {
        Crash(number);
        var node = _nodes[number - 1];
        var old = (node.Directory, node.Log);
        (node.Directory, node.Log) = (directory, []);
        return old;
    }

    public void PutBack(int number, (ulong Directory, List<(ulong, Entry)> Log) disk)
    {
        Crash(number);
        (_nodes[number - 1].Directory, _nodes[number - 1].Log) = disk;
    }

    public ulong PresentDirectoryOf(int number) => _nodes[number - 1].Directory;

    /// <summary>Delivers a message from the host.</summary>
    public void Notify(int number, HostMessage message)
    {
        var node = _nodes[number - 1];
        if (node.Core is null)
            return;
        node.Core.Receive(Now, Sender.Host, message, node.Outbox);
        Done(node);
    }

    public void Propose(int number, params ReadOnlySpan<Proposal> proposals) =>
        Step(number, (core, outbox, p) => core.Propose(Now, p, outbox), proposals);

    /// <summary>Completes all pending writes of a node, or only the oldest.</summary>
    public void Complete(int number, bool all = true)
    {
        var node = _nodes[number - 1];
        while (node.Core is { } core && node.Pending.Count > 0)
        {
            var (ticket, entries) = node.Pending[0];
            node.Pending.RemoveAt(0);
            node.Log.AddRange(entries);
            foreach (var (_, entry) in entries)
                if (entry.Kind == EntryKind.Command)
                    Recorded(node.Id, entry.Payload);
            foreach (var held in node.Held.FindAll(h => h.After <= ticket))
                Send(node, held.To, held.Message);
            node.Held.RemoveAll(h => h.After <= ticket);
            core.Durable(Now, node.Durable = ticket, node.Outbox);
            Done(node);
            if (!all)
                return;
        }
    }

    public void Wake(int number)
    {
        if (_nodes[number - 1].Core is not { } core || core.NextWake > NowMicros)
            return;
        core.Wake(Now, _nodes[number - 1].Outbox);
        Done(_nodes[number - 1]);
    }

    /// <summary>Delivers a message. With <paramref name="keep"/>, a duplicate stays in flight.</summary>
    public void Arrive(PendingMessage message, bool keep = false)
    {
        if (!keep)
            InFlight.Remove(message);
        var node = _nodes[message.To - 1];
        if (node.Core is null)
            return;
        node.Core.Receive(Now, new Sender(new ReplicaId(message.From), message.Directory), Copy(message.Message), node.Outbox);
        Done(node);
    }

    /// <summary>Delivers messages and completes writes until these nodes are idle. No nodes means all.</summary>
    public void Settle(params int[] among)
    {
        bool In(byte node) => among.Length == 0 || among.Contains(node);
        for (int rounds = 0; rounds < 1_000; rounds++)
        {
            foreach (var node in _nodes)
                if (In(node.Id))
                    Complete(node.Id);
            if (InFlight.Find(f => In(f.From) && In(f.To)) is not { } next)
                return;
            Arrive(next);
        }
        throw new InvariantException("Progress", "the cluster does not become idle");
    }

    public void Drop(Predicate<PendingMessage> which) => InFlight.RemoveAll(which);

    public IEnumerable<Payload> RecordsOf(int node) =>
        _nodes[node - 1].Log.Where(e => e.Entry.Kind == EntryKind.Command).Select(e => e.Entry.Payload);

    private Instant Now => new(NowMicros, NowMicros / 1000);

    private delegate void Input(IProtocolCore core, Outbox outbox, ReadOnlySpan<Proposal> proposals);

    private void Step(int number, Input input, ReadOnlySpan<Proposal> proposals)
    {
        var node = _nodes[number - 1];
        if (node.Core is null)
            return;
        input(node.Core, node.Outbox, proposals);
        Done(node);
    }

    private void Done(Node node)
    {
        node.Core!.CheckInvariants();
        foreach (ref readonly var action in node.Outbox.Actions)
        {
            Asked(node.Id, action);
            switch (action.Kind)
            {
                case OutboxActionKind.Persist:
                    ulong term = action.Term;
                    node.Pending.Add((action.Ticket, node.Outbox.EntriesOf(action).ToArray().Select(e => (term, e)).ToArray()));
                    break;
                case OutboxActionKind.Send when action.Ticket > node.Durable:
                    node.Held.Add((action.To.Value, action.Message!, action.Ticket));
                    break;
                case OutboxActionKind.Send:
                    Send(node, action.To.Value, action.Message!);
                    break;
                case OutboxActionKind.Answer:
                    Answers.Add(new CoreAnswer(node.Id, action.Proposal, action.Answer, action.Result, action.Text));
                    break;
                default:
                    break;
            }
        }
        node.Outbox.Clear();
        Stepped(node.Id);
    }

    private void Send(Node node, byte to, ProtocolMessage message)
    {
        OnSend(node.Id, to, message);
        InFlight.Add(new PendingMessage(node.Id, to, message, node.Directory));
    }

    private ProtocolMessage Copy(ProtocolMessage message)
    {
        var writer = new ByteWriter(64);
        var read = _codec.Encode(message, null!, writer);
        var copy = _codec.Decode(writer.Written, _chunks, default);
        if (read != EntryRead.Here || copy is null || copy.GetType() != message.GetType())
            throw new InvariantException("CodecWhole", $"{message.GetType().Name} does not survive encoding");
        return copy;
    }

    private sealed class Node(byte id)
    {
        public byte Id { get; } = id;
        public IProtocolCore? Core { get; set; }
        public Outbox Outbox { get; set; } = new();
        public ulong Run { get; set; }
        public Ticket Durable { get; set; }
        public ulong Directory { get; set; } = DirectoryOf(id);
        public List<(ulong Term, Entry Entry)> Log { get; set; } = [];
        public List<(Ticket Ticket, (ulong Term, Entry Entry)[] Entries)> Pending { get; } = [];
        public List<(byte To, ProtocolMessage Message, Ticket After)> Held { get; } = [];
    }
}
