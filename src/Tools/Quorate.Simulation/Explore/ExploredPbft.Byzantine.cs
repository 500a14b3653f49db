using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Explore;

/// <summary>
/// The Byzantine member. As primary, it assigns either of two batches to the slot, separately for each receiver. It votes for anything that
/// another member votes for. Its view changes carry any certificate that the others' signatures allow, or none. Its new views follow from
/// any quorum of view changes, or are inconsistent with them. Messages that could have no effect are omitted.
/// </summary>
internal sealed partial class ExploredPbft
{
    private static readonly Batch[] s_batches = [new(0, [EnvelopeOf(100, 1)]), new(0, [EnvelopeOf(100, 2)])];

    /// <summary>All Byzantine messages generated so far. A step refers to one by its index.</summary>
    private readonly List<PbftMessage> _words = [];
    private readonly Dictionary<ulong, short> _places = [];

    private void AddByzantineActions(ExploredNode node, PbftState s, PbftHistory history, List<ExplorerAction> acts)
    {
        var slot = s.Find(1);
        if (s.Log.Last > 0)
            slot = null;
        if (s.Active && s.Log.Last == 0)
        {
            if (s.Primary == _byzantine)
                foreach (var batch in s_batches)
                    if (slot?.Order?.Statement.Digest != batch.Digest && MayBeTold(batch, history))
                        CreateByzantineMessage(node, new Assignment(Sealed(new PrePrepare(s.View, 1, batch.Digest)), batch), acts);
            if (slot is { Voted: true, Prepared: false } && s.Primary != _byzantine)
                CreateByzantineMessage(node, Sealed(new Prepare(s.View, 1, slot.Batch!.Digest)), acts);
        }
        foreach (var batch in s_batches)
            if (Wants(s, slot, batch.Digest))
                CreateByzantineMessage(node, new Body(1, batch), acts);
        if (s is { IsPrimary: true, Active: false, OpensView: false } && s.ViewChanges[^1] is null)
            foreach (var change in ChangesOf(s.View, history))
                CreateByzantineMessage(node, change, acts);
        for (var view = s.View; view.Number <= s.View.Number + 1; view = view.Next)
            if (_voters.PrimaryOf(view) == _byzantine && !(view == s.View && s.Active))
                AddNewViews(node, view, history, acts);
    }

    /// <summary>The batches are symmetric, so the second is sent only after some member has voted for the first.</summary>
    private static bool MayBeTold(Batch batch, PbftHistory history) =>
        batch == s_batches[0] || history.Prepares.Keys.Any(p => p.Digest == s_batches[0].Digest);

    /// <summary>Returns whether the message is possible only after other members' steps.</summary>
    private static bool RestsOnOthers(PbftMessage message) =>
        message is Signed<NewView> or Signed<ViewChange> { Statement.Prepared.Length: > 0 }
        || (message is Assignment m && m.Batch == s_batches[1]);

    private static bool Wants(PbftState s, PbftSlot? slot, Digest digest) =>
        s.Log.Last == 0
        && slot?.BatchOf(digest) is null
        && (
            slot is { Order: { } order, Batch: null }
                ? order.Statement.Digest == digest
                : !s.Active
                    && s.IsPrimary
                    && Array.Exists(s.ViewChanges, m => m is not null && Array.Exists(m.Statement.Prepared, p => p.Digest == digest))
        );

    /// <summary>Returns a VIEW-CHANGE without a certificate, and one for each certificate that can be assembled.</summary>
    private IEnumerable<Signed<ViewChange>> ChangesOf(View view, PbftHistory history)
    {
        yield return Sealed(new ViewChange(view, null, []));
        foreach (var ((prepared, digest), signers) in history.Prepares)
        {
            if (View.Unpack(prepared) >= view)
                continue;
            var primary = _voters.PrimaryOf(View.Unpack(prepared));
            Seal[] backups =
            [
                .. _voters
                    .Voters.Where(v => v != primary && (v == _byzantine || (signers & 1 << v.Id.Value) != 0))
                    .Select(v => new Seal(v, s_signed))
                    .Take(_voters.Quorum - 1),
            ];
            if (backups.Length == _voters.Quorum - 1)
                yield return Sealed(
                    new ViewChange(
                        view,
                        null,
                        [new PreparedCertificate(View.Unpack(prepared), 1, digest, new Seal(primary, s_signed), backups)]
                    )
                );
        }
    }

    /// <summary>Adds a NEW-VIEW for each quorum of view changes, and one with the wrong batch.</summary>
    private void AddNewViews(ExploredNode node, View view, PbftHistory history, List<ExplorerAction> acts)
    {
        Signed<ViewChange>[] others = [.. history.Changes.Where(c => c.Key.View == view.Packed).Select(c => c.Value)];
        for (int chosen = 0; chosen < 1 << others.Length; chosen++)
        {
            Signed<ViewChange>[] some = [.. others.Where((_, i) => (chosen & 1 << i) != 0)];
            if (some.Length == _voters.Quorum)
                Open(some);
            if (some.Length != _voters.Quorum - 1)
                continue;
            foreach (var own in ChangesOf(view, history))
                Open([.. some, own]);
        }

        void Open(Signed<ViewChange>[] changes)
        {
            var plan = NewViewPlan.Of(changes);
            CreateByzantineMessage(node, Sealed(new NewView(view, changes, Orders(view, plan.Chosen))), acts);
            if (plan.Chosen is [var only])
                CreateByzantineMessage(
                    node,
                    Sealed(new NewView(view, changes, Orders(view, [s_batches[only == s_batches[0].Digest ? 1 : 0].Digest]))),
                    acts
                );
        }
    }

    private Signed<PrePrepare>[] Orders(View view, Digest[] plan) => [.. plan.Select((d, i) => Sealed(new PrePrepare(view, 1 + i, d)))];

    private Signed<T> Sealed<T>(T statement)
        where T : Statement => new(statement, new Seal(_byzantine!.Value, s_signed));

    private void CreateByzantineMessage(ExploredNode node, PbftMessage message, List<ExplorerAction> acts)
    {
        _bytes.Clear();
        _codec.Encode(message, node, _bytes);
        var print = new Fingerprint();
        print.Add(_bytes.Written);
        if (!_places.TryGetValue(print.Value, out short place))
        {
            _places.Add(print.Value, place = (short)_words.Count);
            _words.Add(message);
        }
        acts.Add(new ExplorerAction(StepKind.Lie, node.Id.Value, place));
    }

    /// <summary>Accompanies each delivered group of votes with the Byzantine member's matching vote.</summary>
    public override void Came(ExploredNode node, ProtocolMessage message, ExploredStep host)
    {
        if (_byzantine is not { } liar)
            return;
        if (message is Signed<Prepare> p && _voters.PrimaryOf(p.Statement.View) != liar)
            host.Receive(node, SenderOf(liar), Sealed(new Prepare(p.Statement.View, p.Statement.Slot, p.Statement.Digest)));
        if (message is Signed<Commit> c)
            host.Receive(node, SenderOf(liar), Sealed(new Commit(c.Statement.View, c.Statement.Slot, c.Statement.Digest)));
    }
}
