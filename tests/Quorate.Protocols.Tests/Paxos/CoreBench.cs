namespace Quorate.Protocols.Tests.Paxos;

/// <summary>A message that left and did not arrive yet.</summary>
internal sealed record Flight(byte From, byte To, ProtocolMessage Message, ulong Directory)
{
    public override string ToString() => $"{Message.GetType().Name} n{From}->n{To}";
}

/// <summary>An answer that a core gave.</summary>
public sealed record Given(byte Node, long Proposal, AnswerKind Kind, Payload Result, string? Reason);

/// <summary>
/// Cores of a protocol without a replicated log on a table: every message and every write lies there until a test moves it, so that a schedule can be told step by step or drawn from a seed.
/// Messages go through the codec; a write that is not durable is lost with its node, and so is whatever was held on it.
/// </summary>
internal sealed class CoreBench
{
    private readonly Func<IProtocolCore> _make;
    private readonly IProtocolCodec _codec;
    private readonly ClusterConfiguration _configuration;
    private readonly PayloadChunks _chunks = new();
    private readonly Node[] _nodes;
    private readonly ulong _seed;

    /// <param name="count">Nodes; those behind the formed ones stand by.</param>
    /// <param name="make">A core.</param>
    /// <param name="codec">Of its messages.</param>
    /// <param name="seed">Of their chance.</param>
    /// <param name="formed">How many of them the group was formed with; 0: all.</param>
    public CoreBench(int count, Func<IProtocolCore> make, IProtocolCodec codec, ulong seed = 1, int formed = 0)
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

    public List<Flight> Flying { get; } = [];
    public List<Given> Answers { get; } = [];
    public long NowMicros { get; set; } = 1_000;
    public int Count => _nodes.Length;

    /// <summary>A message leaves its replica: nothing but what is durable may be behind it.</summary>
    public Action<byte, byte, ProtocolMessage> Leaves { get; set; } = (_, _, _) => { };

    public ClusterConfiguration Formed => _configuration;

    /// <summary>A record became durable.</summary>
    public Action<byte, Payload> Recorded { get; set; } = (_, _) => { };

    /// <summary>A step is over.</summary>
    public Action<byte> Stepped { get; set; } = _ => { };

    /// <summary>A verb of an outbox, as it was asked.</summary>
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

    /// <summary>Its disk is gone, and another one is in its place. What it left behind can be put back.</summary>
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

    /// <summary>The host's word.</summary>
    public void Tell(int number, HostMessage message)
    {
        var node = _nodes[number - 1];
        if (node.Core is null)
            return;
        node.Core.Receive(Now, Sender.Host, message, node.Outbox);
        Done(node);
    }

    public void Propose(int number, params ReadOnlySpan<Proposal> proposals) =>
        Step(number, (core, outbox, p) => core.Propose(Now, p, outbox), proposals);

    /// <summary>The oldest write of a node, or all of them, are durable.</summary>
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
                Leave(node, held.To, held.Message);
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

    /// <summary>Hands a message over and takes it off the table, unless a copy is to stay.</summary>
    public void Arrive(Flight flight, bool keep = false)
    {
        if (!keep)
            Flying.Remove(flight);
        var node = _nodes[flight.To - 1];
        if (node.Core is null)
            return;
        node.Core.Receive(Now, new Sender(new ReplicaId(flight.From), flight.Directory), Copy(flight.Message), node.Outbox);
        Done(node);
    }

    /// <summary>All that flies between the named nodes arrives, writes complete, until nothing moves.</summary>
    public void Settle(params int[] among)
    {
        bool In(byte node) => among.Length == 0 || among.Contains(node);
        for (int rounds = 0; rounds < 1_000; rounds++)
        {
            foreach (var node in _nodes)
                if (In(node.Id))
                    Complete(node.Id);
            if (Flying.Find(f => In(f.From) && In(f.To)) is not { } next)
                return;
            Arrive(next);
        }
        Assert.Fail("nothing settles");
    }

    public void Drop(Predicate<Flight> which) => Flying.RemoveAll(which);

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
        foreach (ref readonly var verb in node.Outbox.Actions)
        {
            Asked(node.Id, verb);
            switch (verb.Kind)
            {
                case OutboxActionKind.Persist:
                    ulong term = verb.Term;
                    node.Pending.Add((verb.Ticket, node.Outbox.EntriesOf(verb).ToArray().Select(e => (term, e)).ToArray()));
                    break;
                case OutboxActionKind.Send when verb.Ticket > node.Durable:
                    node.Held.Add((verb.To.Value, verb.Message!, verb.Ticket));
                    break;
                case OutboxActionKind.Send:
                    Leave(node, verb.To.Value, verb.Message!);
                    break;
                case OutboxActionKind.Answer:
                    Answers.Add(new Given(node.Id, verb.Proposal, verb.Answer, verb.Result, verb.Text));
                    break;
                default:
                    break;
            }
        }
        node.Outbox.Clear();
        Stepped(node.Id);
    }

    private void Leave(Node node, byte to, ProtocolMessage message)
    {
        Leaves(node.Id, to, message);
        Flying.Add(new Flight(node.Id, to, message, node.Directory));
    }

    private ProtocolMessage Copy(ProtocolMessage message)
    {
        var w = new ByteWriter(64);
        Assert.Equal(EntryRead.Here, _codec.Encode(message, null!, w));
        var copy = _codec.Decode(w.Written, _chunks, default);
        Assert.NotNull(copy);
        Assert.Equal(message.GetType(), copy.GetType());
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
