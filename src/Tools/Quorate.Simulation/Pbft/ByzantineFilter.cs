using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Makes a member Byzantine by altering the messages of a correct core (pbft.md §12, A). It can sign only as itself and can only replay the
/// signatures of others.
/// </summary>
internal sealed class ByzantineFilter(ByzantineBehavior lies, ulong seed, PbftOptions options, SignatureOracle oracle)
{
    private const int Remembered = 400;
    private readonly List<ProtocolMessage> _heard = [];
    private readonly SortedDictionary<(ulong View, long Slot), Batch> _second = []; // the conflicting batch for each slot
    private Prng _random = new(seed);

    public bool Does(ByzantineBehavior behavior) => (lies & behavior) != 0;

    /// <summary>Remembers a received message for later replay (B9).</summary>
    public void Receive(ProtocolMessage message)
    {
        if (_heard.Count < Remembered)
            _heard.Add(message);
        else
            _heard[(int)_random.Below(Remembered)] = message;
    }

    /// <summary>Returns the messages to send in place of the given one, each with its delay in microseconds.</summary>
    public IEnumerable<(ProtocolMessage Message, long Delay)> Tamper(PbftNode self, ReplicaId to, ProtocolMessage message)
    {
        if (Does(ByzantineBehavior.Forgets) && _random.Chance(0.2))
            return [];
        return message switch
        {
            Assignment m => TamperWithOrder(self, to, m),
            Signed<Prepare> m when Does(ByzantineBehavior.Equivocates) && Second(m.Statement, to) is { } other =>
            [
                (self.Sign(new Signed<Prepare>(new Prepare(m.Statement.View, m.Statement.Slot, other.Digest), Own(self))), 0),
            ],
            Signed<Commit> m when Does(ByzantineBehavior.Equivocates) && Second(m.Statement, to) is { } other =>
            [
                (self.Sign(new Signed<Commit>(new Commit(m.Statement.View, m.Statement.Slot, other.Digest), Own(self))), 0),
            ],
            Signed<Checkpoint> m when Does(ByzantineBehavior.LiesAboutState) && _random.Chance(0.5) =>
            [
                (TamperWithCheckpoint(self, m.Statement.State), 0),
            ],
            Signed<ViewChange> m when Does(ByzantineBehavior.ForgesViewChanges) && _random.Chance(0.7) =>
            [
                (TamperWithViewChange(self, m.Statement), 0),
            ],
            Signed<NewView> m when Does(ByzantineBehavior.ForgesNewViews) && m.By == self.Self && _random.Chance(0.7) =>
            [
                (TamperWithNewView(self, m.Statement), 0),
            ],
            Status m when Does(ByzantineBehavior.Storms) => [(Storm(m), 0)],
            Decisions m when Does(ByzantineBehavior.GivesRubbish) => [(new Decisions(m.First, m.First), 0)],
            Body m when Does(ByzantineBehavior.GivesRubbish) => [(new Body(m.Slot, Other(m.Batch)), 0)],
            StateList m when Does(ByzantineBehavior.GivesRubbish) && _random.Chance(0.5) =>
            [
                (new StateList(m.Slot, [.. m.Parts.Reverse()]), 0),
            ],
            _ => [(message, 0)],
        };
    }

    private static Seal Own(PbftNode self) => new(self.Self, default);

    private IEnumerable<(ProtocolMessage, long)> TamperWithOrder(PbftNode self, ReplicaId to, Assignment m)
    {
        if (m.Order.By != self.Self)
            return [(m, 0)];
        int voters = self.Core.State.Electorate.Voters.Length,
            weak = self.Core.State.Electorate.WeakQuorum;
        if (Does(ByzantineBehavior.Silent) && _random.Chance(0.6))
            return [];
        if (Does(ByzantineBehavior.KeepsInTheDark) && (to.Value - self.Id.Value + voters) % voters > weak)
            return [];
        long delay = Does(ByzantineBehavior.Delays) ? options.TimeoutMicros * 9 / 10 : 0;
        if (Does(ByzantineBehavior.MixesSlots) && _random.Chance(0.2))
            return [(Order(self, m.Order.Statement.View, m.Order.Statement.Slot + _random.Between(1, 9), m.Batch), delay), (m, delay)];
        if (!Does(ByzantineBehavior.Equivocates) || m.Batch.IsNull)
            return [(m, delay)];
        var key = (m.Order.Statement.View.Packed, m.Order.Statement.Slot);
        if (!_second.TryGetValue(key, out var second))
            _second.Add(key, second = Other(m.Batch));
        return [(IsFar(to) != _random.Chance(0.15) ? Order(self, m.Order.Statement.View, m.Order.Statement.Slot, second) : m, delay)];
    }

    /// <summary>Returns whether a member is in the half of the group that receives the conflicting batch.</summary>
    private static bool IsFar(ReplicaId to) => to.Value % 2 == 0;

    private Batch? Second(SlotStatement m, ReplicaId to) => IsFar(to) ? _second.GetValueOrDefault((m.View.Packed, m.Slot)) : null;

    private Batch Other(Batch batch) =>
        batch.IsNull ? batch
        : batch.Envelopes.Length > 1 && _random.Chance(0.5) ? new Batch(batch.StampMillis, [.. batch.Envelopes.Skip(1)])
        : new Batch(batch.StampMillis + (_random.Chance(0.2) ? 100_000 : 1), batch.Envelopes);

    private static ProtocolMessage Order(PbftNode self, View view, long slot, Batch batch) =>
        self.Sign(new Assignment(new Signed<PrePrepare>(new PrePrepare(view, slot, batch.Digest), Own(self)), batch));

    private ProtocolMessage TamperWithCheckpoint(PbftNode self, StateAt state)
    {
        var said = _random.Chance(0.3)
            ? state with
            {
                Slot = state.Slot + options.CheckpointEvery * _random.Between(1, 1_000_000),
            }
            : state with
            {
                State = Digest.Of([(byte)_random.Below(3)]),
            };
        return self.Sign(new Signed<Checkpoint>(new Checkpoint(said), Own(self)));
    }

    private ProtocolMessage TamperWithViewChange(PbftNode self, ViewChange m)
    {
        var prepared = m.Prepared;
        var stable = m.Stable;
        switch (_random.Below(6))
        {
            case 0:
                prepared = [];
                break; // legal: omits its certificates
            case 1 when prepared.Length > 0:
                prepared = [.. prepared.Skip(1)];
                break;
            case 2 when prepared.Length > 0: // too few signatures
                var p = prepared[0];
                prepared = [new PreparedCertificate(p.View, p.Slot, p.Digest, p.Primary, [.. p.Backups.Skip(1)]), .. prepared.Skip(1)];
                break;
            case 3 when prepared.Length > 0: // a certificate copied from another slot
                p = prepared[^1];
                prepared = [.. prepared, new PreparedCertificate(p.View, p.Slot + 1, p.Digest, p.Primary, p.Backups)];
                break;
            case 4 when stable is not null: // an invented checkpoint
                stable = new StableCheckpoint(
                    stable.State with
                    {
                        Slot = stable.State.Slot + 100 * options.CheckpointEvery,
                    },
                    stable.Seals,
                    stable.Membership
                );
                break;
            default: // other members' certificates from any earlier view
                prepared =
                [
                    .. Shown()
                        .Where(c => c.View < m.View && c.Slot > m.StableSlot && c.Slot <= m.StableSlot + options.Window)
                        .GroupBy(c => c.Slot)
                        .OrderBy(g => g.Key)
                        .Select(g => g.First()),
                ];
                break;
        }
        return self.Sign(new Signed<ViewChange>(new ViewChange(m.View, stable, prepared), Own(self)));
    }

    private IEnumerable<PreparedCertificate> Shown() => _heard.OfType<Signed<ViewChange>>().SelectMany(m => m.Statement.Prepared);

    private ProtocolMessage TamperWithNewView(PbftNode self, NewView m)
    {
        var changes = m.Changes;
        var orders = m.Orders;
        switch (_random.Below(4))
        {
            case 0:
                changes = [.. changes.Skip(1)];
                break; // either too few or another valid quorum
            case 1:
                changes = [.. changes.Take(changes.Length - 1)];
                break;
            case 2: // all view changes ever received for this view
                changes =
                [
                    .. _heard
                        .OfType<Signed<ViewChange>>()
                        .Where(c => c.Statement.View == m.View)
                        .Concat(changes)
                        .GroupBy(c => c.By)
                        .OrderBy(g => g.Key)
                        .Select(g => g.First()),
                ];
                break;
            default: // orders that do not follow from the view changes
                if (orders.Length > 0)
                {
                    int at = (int)_random.Below(orders.Length);
                    orders = [.. orders];
                    orders[at] = new Signed<PrePrepare>(new PrePrepare(m.View, orders[at].Statement.Slot, default), Own(self));
                }
                return self.Sign(new Signed<NewView>(new NewView(m.View, changes, orders), Own(self)));
        }
        var plan = NewViewPlan.Of(changes);
        orders = [.. plan.Chosen.Select((d, i) => new Signed<PrePrepare>(new PrePrepare(m.View, plan.First + i, d), Own(self)))];
        return self.Sign(new Signed<NewView>(new NewView(m.View, changes, orders), Own(self)));
    }

    private Status Storm(Status m) =>
        new()
        {
            View = _random.Chance(0.3) ? m.View with { Number = (ulong)_random.Below(1L << 40) } : m.View,
            Active = _random.Chance(0.5),
            Complains = true,
            OpenedUpTo = 0,
            Stable = _random.Chance(0.3) ? 0 : m.Stable,
            Decided = _random.Chance(0.3) ? long.MaxValue / 2 : m.Decided,
            First = 1,
            Snapshot = m.Snapshot,
            LowSpace = true,
            Round = m.Round,
            Echo = long.MaxValue,
            EchoTo = m.EchoTo,
            ViewChanges = 0,
            Slots = [],
        };

    /// <summary>Returns an unsolicited message, or null. The simulation chooses the receiver.</summary>
    public ProtocolMessage? Act(PbftNode self)
    {
        var s = self.Core.State;
        if (Does(ByzantineBehavior.Replays) && _heard.Count > 0 && _random.Chance(0.5))
            return _heard[(int)_random.Below(_heard.Count)];
        if (Does(ByzantineBehavior.Floods))
        {
            long slot = s.Low + _random.Between(-2, 3 * options.Window);
            var digest = Digest.Of([(byte)_random.Below(8)]);
            return _random.Chance(0.5)
                ? self.Sign(new Signed<Prepare>(new Prepare(s.View, slot, digest), Own(self)))
                : self.Sign(new Signed<Commit>(new Commit(s.View, slot, digest), Own(self)));
        }
        if (Does(ByzantineBehavior.LiesAboutState) && _random.Chance(0.3))
            return Invented(self, s);
        if (Does(ByzantineBehavior.MixesSlots) && s.IsPrimary)
            return Order(self, s.View, s.Low + _random.Between(1, 2 * options.Window), Batch.Null);
        if (Does(ByzantineBehavior.GivesRubbish))
            return Invented(self);
        return null;
    }

    /// <summary>Invents a checkpoint whose quorum consists of copies of the member's own signature.</summary>
    private StableCheckpoint Invented(PbftNode self, PbftState s)
    {
        var membership = new Membership([.. s.Electorates.TakeLast(3)]);
        var state = new StateAt(s.Low + options.CheckpointEvery * _random.Between(1, 4), default, 0, default, membership.Digest);
        var seal = ((Signed<Checkpoint>)self.Sign(new Signed<Checkpoint>(new Checkpoint(state), Own(self)))).Seal;
        return new StableCheckpoint(state, [.. Enumerable.Repeat(seal, _random.Chance(0.5) ? s.Electorate.Quorum : 1)], membership);
    }

    /// <summary>Forges a request from another member. The signature is invalid, so hosts must reject it (pbft.md §17 H2).</summary>
    private Request Invented(PbftNode self)
    {
        byte[] body = new ClientOperation(_random.Between(1, 40), new byte[] { 66 }).Encode();
        ulong victim = self.Core.State.Electorate.Voters[(int)_random.Below(self.Core.State.Electorate.Voters.Length)].Directory;
        var digest = Digest.Of(body);
        var signature = oracle.SignerOf(self.Directory)(
            new Envelope(EnvelopeKind.Request, victim, digest, body).SignedDigest(SignatureOracle.Domain)
        );
        return new Request([new Envelope(EnvelopeKind.Request, victim, digest, body, signature)]);
    }
}
