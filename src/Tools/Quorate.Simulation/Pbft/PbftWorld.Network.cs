using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>The network and its manipulation by Byzantine members.</summary>
internal sealed partial class PbftWorld
{
    private readonly HashSet<(ReplicaId From, ReplicaId To)> _cuts = [];
    private readonly ByteWriter _bytes = new(1024);

    /// <summary>Signs and sends a message, and checks that its claims would survive a crash.</summary>
    public void Leave(PbftNode node, ReplicaId to, ProtocolMessage message)
    {
        var signed = node.Sign(message);
        GhostOf(node)?.OnSend(node.Self, signed);
        if (to == node.Id)
        {
            HandBack(node, signed);
            return;
        }
        if (!_filters.TryGetValue(node.Id, out var filter))
        {
            Post(node, to, signed, 0);
            return;
        }
        foreach (var (bent, delay) in filter.Tamper(node, to, signed))
            Post(node, to, bent, delay);
    }

    /// <summary>Returns a core's own message to it, signed. A list of snapshot parts goes to the host instead.</summary>
    private void HandBack(PbftNode node, ProtocolMessage message)
    {
        int life = node.Incarnation;
        After(_random.Below(200), () =>
        {
            if (node.Incarnation != life)
                return;
            if (message is StateList list)
                node.Take(() => node.LookUp(list));
            else
                node.Take(() => node.Receive(new Sender(node.Id, node.Directory), message));
        });
    }

    /// <summary>
    /// Puts a signed message on the network after an extra delay. Entries are read from the log unless a source is given.
    /// </summary>
    public void Post(PbftNode from, ReplicaId to, ProtocolMessage message, long delay, IEntrySource? entries = null)
    {
        if (_cuts.Contains((from.Id, to)))
            return;
        byte[]? part = null;
        if (message is StatePart asked && (part = from.PartOf(asked)) is null)
            return;
        _bytes.Clear();
        if (!from.TryEncode(to, message, entries, _bytes))
            return;
        byte[] bytes = _bytes.Written.ToArray();
        Trace.Add(Schedule.NowMicros, 1, from.Number * 16 + to.Value, Crc32C.Of(bytes));
        bool rubbish = _filters.TryGetValue(from.Id, out var filter) && filter.Does(ByzantineBehavior.GivesRubbish) && _random.Chance(0.6);
        if (rubbish && part is { Length: > 0 })
            part = [.. part.Skip(1), 7];
        if (rubbish && message is Decisions)
            bytes[(int)_random.Below(bytes.Length)] ^= 1;
        foreach (var body in _nodes)
        {
            if (body.Id != to || !Reaches(from, body))
                continue;
            for (int copies = !_healed && _random.Chance(Plan.Duplicate) ? 2 : 1; copies > 0; copies--)
            {
                if (!_healed && _random.Chance(Plan.Loss))
                    continue;
                long takes = 50 + _random.Below(800) + (!_healed && _random.Chance(Plan.Straggle) ? _random.Below(150_000) : 0);
                Send(from, body, bytes, part, delay + takes, message);
            }
        }
    }

    /// <summary>A twin receives messages only from its own side. The sides change during the run (TW).</summary>
    private bool Reaches(PbftNode from, PbftNode to) => !Plan.Twins || !IsByzantine(to) || from.Side == to.Side;

    private void Send(PbftNode from, PbftNode to, byte[] bytes, byte[]? part, long takes, ProtocolMessage message)
    {
        int life = to.Incarnation;
        long sent = Schedule.NowMicros;
        var sender = new Sender(from.Id, from.Directory, (long)from.Run);
        long drawn = Trace.Timeline?.Sent("n" + from.Number, "n" + to.Number, sent, PbftMessageFormatter.Of(message)) ?? 0;
        After(takes, () =>
        {
            if (!to.Alive || to.Incarnation != life || _cuts.Contains((from.Id, to.Id)))
                return;
            Trace.Timeline?.Arrived(drawn, Schedule.NowMicros);
            to.Take(() => Arrive(from, to, sender with { Old = to.IsOld(sent) }, sent, bytes, part));
        });
    }

    private void Arrive(PbftNode from, PbftNode to, Sender sender, long sent, byte[] bytes, byte[]? part)
    {
        if (Codec.Decode(bytes, to.Chunks, default) is not { } message)
            return;
        if (Trace.Verbose)
            Log(to, $"<- n{from.Number} {PbftMessageFormatter.Of(message)}");
        if (_filters.TryGetValue(to.Id, out var filter))
            filter.Receive(message);
        // Real hosts verify every message, but those of correct members always pass.
        if (IsByzantine(from) && !Oracle.Verifies(message))
            return;
        if (message is Status)
            to.Heard[from.Id] = Math.Max(to.Heard.GetValueOrDefault(from.Id, long.MinValue), sent);
        if (message is Request request)
            message = Unexecuted(to, request);
        if (message is StatePart m)
            to.TakePart(sender, m, part!);
        else
            to.Receive(sender, message);
    }

    /// <summary>Removes the envelopes that were already executed (pbft.md, What the host must do).</summary>
    private static Request Unexecuted(PbftNode node, Request m) =>
        new([
            .. m.Envelopes.Where(e =>
                e.Kind is not (EnvelopeKind.Request or EnvelopeKind.Direct)
                || ClientOperation.Read(e.Body) is not { } o
                || o.Sequence > node.Machine.LastOf(e.Origin).Sequence
            ),
        ]);

    private void RunByzantineFilters()
    {
        After(_random.Between(500, 20_000), RunByzantineFilters);
        foreach (var (id, filter) in _filters)
        {
            var node = _nodes.First(n => n.Id == id);
            for (int i = 0; i < 4 && node.Alive; i++)
                if (filter.Act(node) is { } message && message is not (Decisions or StatePart))
                    Post(node, new ReplicaId((byte)_random.Between(1, Plan.Members + 1)), message, 0);
        }
    }
}
