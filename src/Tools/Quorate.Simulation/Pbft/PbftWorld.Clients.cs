using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>Request sources: direct clients, which trust no single member, and the members' own hosts.</summary>
internal sealed partial class PbftWorld
{
    private readonly List<WorldClient> _clients = [];
    private readonly Dictionary<ulong, WorldClient> _byOrigin = [];
    private readonly Dictionary<(ulong Origin, long Sequence), long> _executed = [];
    private readonly Dictionary<long, long> _slots = []; // the slot of each global position
    private readonly SortedDictionary<(ReplicaId, long), long> _reads = []; // the highest answered slot when each read began
    private readonly SortedDictionary<ulong, (long Next, long Done, long Since)> _streams = [];
    private readonly Dictionary<PbftNode, List<Envelope>> _gathered = [];
    private const long GatherMicros = 300;
    private long _answeredPlace,
        _answeredSlot,
        _nextId;

    /// <summary>A direct client.</summary>
    private sealed class WorldClient(PublicKey key, bool lies, PbftClient core)
    {
        public readonly Outbox Outbox = new();
        public PublicKey Key { get; } = key;
        public ulong Origin { get; } = key.Number;
        public bool IsByzantine { get; } = lies;
        public PbftClient Core { get; } = core;

        /// <summary>The highest position that any client knew when this request began. Its result must be higher.</summary>
        public long PlaceBefore;

        /// <summary>The origin whose last position the client reads.</summary>
        public ulong Reads;
        public long AskedAt,
            WakeAt;
        public readonly SortedDictionary<ReplicaId, bool> InFull = [];
    }

    private void AddClient(int number, bool lies)
    {
        byte[] point = new byte[PublicKey.Bytes];
        BitConverter.TryWriteBytes(point, 1 + number);
        var key = PublicKey.Of(point);
        Oracle.Register(key.Number);
        var client = new WorldClient(
            key,
            lies,
            new PbftClient(
                key,
                Founders.Latest,
                1,
                new PbftClientOptions
                {
                    TimeoutMicros = 80_000,
                    MaxTimeoutMicros = 640_000,
                    FastReads = Plan.FastReads,
                }
            )
        );
        _clients.Add(client);
        _byOrigin.Add(client.Origin, client);
        At(_random.Below(100_000), () => Ask(client));
    }

    private void Ask(WorldClient client)
    {
        After(Plan.Busy && !_healed ? _random.Between(500, 1_500) : _random.Between(1_000, _healed ? 200_000 : 60_000), () => Ask(client));
        if (_quiet || !client.Core.IsIdle)
            return;
        if (client.IsByzantine)
        {
            SendConflictingRequests(client);
            return;
        }
        client.PlaceBefore = _answeredPlace;
        client.AskedAt = Schedule.NowMicros;
        if (Plan.FastReads && _random.Chance(0.6))
            SendUnorderedRead(client);
        else
            client.Core.Submit(new Instant(Schedule.NowMicros, 0), ++_nextId, new byte[_random.Below(60)], client.Outbox);
        Process(client);
    }

    private void Process(WorldClient client)
    {
        foreach (ref readonly var v in client.Outbox.Actions)
        {
            if (v.Kind == OutboxActionKind.Answer && client.Core.WasFastRead)
                OnRead(client, BitConverter.ToInt64(v.Result.Span));
            else if (v.Kind == OutboxActionKind.Answer)
                OnAccepted(client, BitConverter.ToInt64(v.Result.Span));
            if (v.Kind != OutboxActionKind.Send)
                continue;
            var to = v.To;
            if (v.Message is ClientRead read)
            {
                ToMember(client, to, read);
                continue;
            }
            var request = (ClientRequest)SignatureClaims.Sign(v.Message!, SignatureOracle.Domain, Oracle.SignerOf(client.Origin));
            client.InFull[to] = request.InFull;
            ToMember(client, to, request.Envelope);
        }
        client.Outbox.Clear();
        if (client.Core.IsBehind)
            Follow(client);
        long wake = client.Core.NextWake;
        if (wake == Instant.Never || wake == client.WakeAt)
            return;
        client.WakeAt = wake;
        At(wake, () =>
        {
            client.Core.Wake(new Instant(Schedule.NowMicros, 0), client.Outbox);
            Process(client);
        });
    }

    private void ToMember(WorldClient client, ReplicaId to, Envelope envelope)
    {
        if (!_healed && _random.Chance(Plan.Loss))
            return;
        foreach (var node in _nodes)
        {
            if (node.Id != to)
                continue;
            After(50 + _random.Below(800), () =>
            {
                if (!node.Alive || ClientOperation.Read(envelope.Body) is not { } operation)
                    return;
                var (last, result) = node.Machine.LastOf(client.Origin);
                if (operation.Sequence == last)
                    Answer(node, client, last, result); // a retry is answered without ordering (C99 §4.1)
                else if (operation.Sequence > last)
                    Hand(node, envelope);
            });
        }
    }

    /// <summary>Passes a request to the core. Under load, requests are batched, as the real host does within a turn.</summary>
    private void Hand(PbftNode node, Envelope envelope)
    {
        if (!Plan.Busy)
        {
            node.Take(() => node.Receive(Sender.Host, new Request([envelope])));
            return;
        }
        if (!_gathered.TryGetValue(node, out var gathered))
            _gathered.Add(node, gathered = []);
        gathered.Add(envelope);
        if (gathered.Count > 1)
            return;
        After(GatherMicros, () =>
        {
            Envelope[] all = [.. gathered];
            gathered.Clear();
            node.Take(() => node.Receive(Sender.Host, new Request(all)));
        });
    }

    public void Executed(PbftNode node, ulong origin, long sequence, long result)
    {
        if (_byOrigin.TryGetValue(origin, out var client))
            Answer(node, client, sequence, result);
        else if (origin == node.Directory && _streams.TryGetValue(origin, out var stream))
            _streams[origin] = (Math.Max(stream.Next, sequence + 1), sequence, Schedule.NowMicros);
        if (IsByzantine(node) || node.Damaged)
            return;
        if (Plan.FastReads)
            PlacesOf(origin).Add(result);
        _slots.TryAdd(result, node.Machine.Slot);
        if (_executed.TryAdd((origin, sequence), result))
            return;
        Invariant.That(
            _executed[(origin, sequence)] == result,
            "RepliesAgree", // pbft.md §13
            $"{node.Id} computed {result} for {origin}/{sequence}, but another member computed {_executed[(origin, sequence)]}"
        );
    }

    private void Answer(PbftNode node, WorldClient client, long sequence, long result)
    {
        if (_filters.TryGetValue(node.Id, out var filter) && filter.Does(ByzantineBehavior.LiesToClients))
            result += _random.Below(3) - 1;
        byte[] bytes = BitConverter.GetBytes(result);
        int place = node.Core.State.Electorate.IndexOf(node.Self);
        bool inFull = client.InFull.GetValueOrDefault(node.Id) || place < 0 || sequence % node.Core.State.Electorate.Voters.Length == place;
        if (node.Core.AnswersIn(node.Machine.Membership, node.Machine.Slot) is { } configuration)
            Send(node, client, new Reply(sequence, Digest.Of(bytes), inFull ? bytes : null, configuration: configuration));
    }

    private void Send(PbftNode node, WorldClient client, Reply reply)
    {
        if (!_healed && _random.Chance(Plan.Loss))
            return;
        After(50 + _random.Below(800), () =>
        {
            client.Core.Receive(new Instant(Schedule.NowMicros, 0), node.Self, reply, client.Outbox);
            Process(client);
        });
    }

    private void OnAccepted(WorldClient client, long result)
    {
        Answers++;
        Invariant.That(
            _executed.TryGetValue((client.Origin, client.Core.Sequence), out long was) && was == result,
            "ClientsAreToldTheTruth",
            $"client {client.Origin} accepted result {result} for request {client.Core.Sequence}, but the true result is {was}"
        );
        Invariant.That(
            result > client.PlaceBefore,
            "Linearizable",
            $"client {client.Origin} got position {result}, but {client.PlaceBefore} was answered before its request"
        );
        _answeredPlace = Math.Max(_answeredPlace, result);
        _answeredSlot = Math.Max(_answeredSlot, _slots[result]);
    }

    /// <summary>Checks that every voter's state includes every answered request, despite any crashes.</summary>
    private void CheckAnswersStand()
    {
        foreach (var node in Voters)
        foreach (var c in _clients)
            if (!c.IsByzantine)
                Invariant.That(
                    node.Machine.LastOf(c.Origin).Sequence >= c.Core.Sequence,
                    "DurableAnswer",
                    $"{node.Id} lacks the answered request {c.Core.Sequence} of client {c.Origin}"
                );
    }

    /// <summary>
    /// B11: sends a different operation with the same sequence number to each member. The number is sometimes far too high.
    /// </summary>
    private void SendConflictingRequests(WorldClient client)
    {
        long sequence = _random.Chance(0.1) ? _random.Between(1, long.MaxValue) : _random.Between(1, 30);
        foreach (var m in Founders.Latest.Voters)
        {
            byte[] body = new ClientOperation(sequence, new byte[] { (byte)_random.Below(3) }, client.Key).Encode();
            var envelope = SignatureClaims.Sign(
                new Envelope(EnvelopeKind.Direct, client.Origin, Digest.Of(body), body),
                SignatureOracle.Domain,
                Oracle.SignerOf(client.Origin)
            );
            if (_random.Chance(0.8))
                ToMember(client, m.Id, envelope);
        }
    }

    // ---- Requests from the members' own hosts

    private void ProposeSomething()
    {
        if (_quiet)
            return;
        After(_random.Between(500, _healed ? 150_000 : 30_000), ProposeSomething);
        var node = _nodes[(int)_random.Below(_nodes.Count)];
        if (!node.Alive)
            return;
        if (_random.Chance(0.2))
        {
            long id = ++_nextId;
            _reads[(node.Id, id)] = _answeredSlot;
            node.Take(() => node.Propose(new Proposal(id, ProposalKind.Read)));
            return;
        }
        if (node.Core.StatusAt(node.Now).MayPropose < Options.MaxEnvelopeBytes)
            return;
        // Each member has one stream without gaps. A stalled stream is resent in new envelopes from its last completed request.
        var (next, done, since) = _streams.GetValueOrDefault(node.Directory, (1, 0, Schedule.NowMicros));
        if (next > done + 1 && Schedule.NowMicros - since > 500_000)
            (next, since) = (done + 1, Schedule.NowMicros);
        if (next == done + 1)
            since = Schedule.NowMicros;
        _streams[node.Directory] = (next + 1, done, since);
        byte[] body = new ClientOperation(next, BitConverter.GetBytes(_random.Next())).Encode();
        var envelope = SignatureClaims.Sign(
            new Envelope(EnvelopeKind.Request, node.Directory, Digest.Of(body), body),
            SignatureOracle.Domain,
            Oracle.SignerOf(node.Directory)
        );
        node.Take(() => node.Propose(new Proposal(0, ProposalKind.Command, envelope.ToPayload())));
    }

    public void Answered(PbftNode node, in OutboxAction answer)
    {
        if (answer.Answer != AnswerKind.ReadAt || IsByzantine(node) || !_reads.Remove((node.Id, answer.Proposal), out long before))
            return;
        Invariant.That(
            answer.A >= before,
            "ReadFresh",
            $"{node.Id} read at slot {answer.A}, but slot {before} was answered before the read began"
        );
    }
}
