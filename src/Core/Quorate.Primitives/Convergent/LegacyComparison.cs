namespace Quorate.Primitives.Convergent;

/// <summary>
/// Compares with a member of release 0.1, in the messages that it knows: Sum, Branches, Leaves, Prints, and Items in both directions.
/// Each message answers the one before, and no message says that nothing differs. Such a member sends one batch of items per comparison;
/// this side asks for batch after batch, so both sides catch up at the speed of the link.
/// </summary>
internal sealed class LegacyComparison(ConvergentCore core, PeerState peer) : PeerSync(core, peer.Id)
{
    /// <summary>A member of release 0.1 answers at most this many items.</summary>
    private const int MaxItems = 4_096;

    /// <summary>Items carry whole entries. A larger one would not fit into a frame, and waits until the peer is upgraded.</summary>
    private const int MaxEntryBytes = 6 * 1024 * 1024;

    private readonly Queue<ulong> _differing = [];
    private List<Dot> _toRemove = [];
    private ByteWriter? _leaves;
    private GossipMessage _expected;
    private long _version;
    private bool _isStarted;
    private bool _wasCut;

    /// <summary>Handles a message of the comparison. Returns false if it is malformed.</summary>
    public bool Receive(GossipMessage kind, ref ByteReader r)
    {
        switch (kind)
        {
            case GossipMessage.Sum:
                AnswerSum(ref r);
                break;
            case GossipMessage.Leaves:
                AnswerLeaves(ref r);
                break;
            case GossipMessage.Items:
                ReadItems(ref r);
                break;
            case GossipMessage.Branches when Expects(kind):
                ReadBranches(ref r);
                break;
            case GossipMessage.Prints when Expects(kind):
                ReadPrints(ref r);
                break;
        }
        return r.Ok;
    }

    protected override ByteWriter? NextRequest()
    {
        if (!_isStarted)
            return Start();
        if (_leaves is { } leaves)
        {
            _leaves = null;
            _expected = GossipMessage.Prints;
            return leaves;
        }
        while (_differing.TryPeek(out ulong hash) && !Fits(hash))
            _differing.Dequeue();
        _expected = GossipMessage.Items;
        if (_differing.Count > 0)
            return Items(_differing, _toRemove, wantsAnswer: true);
        if (_wasCut)
            return Start();
        _isStarted = false;
        _differing.TrimExcess();
        peer.Confirm(_version);
        var sum = GossipMessage.Sum.Begin(); // lets the peer take over this replica's context
        sum.UInt64(State.Tree.Sum);
        State.Seen.WriteDots(sum, Core.Limits.ContextBytes, []);
        Send(sum);
        return null;
    }

    /// <summary>Leaves that have become equal meanwhile are not answered, so asking for them again would never end.</summary>
    protected override byte[] Repeat(byte[] request) => _expected == GossipMessage.Prints ? Start().Written.ToArray() : request;

    private bool Expects(GossipMessage kind) => IsWaiting && _expected == kind;

    /// <summary>Sends a wrong sum with an empty context, because only a sum that differs is answered.</summary>
    private ByteWriter Start()
    {
        _isStarted = true;
        _wasCut = false;
        _version = State.Version;
        _expected = GossipMessage.Branches;
        var w = GossipMessage.Sum.Begin();
        w.UInt64(~State.Tree.Sum);
        new CausalContext().WriteDots(w, 0, []);
        return w;
    }

    private void AnswerSum(ref ByteReader r)
    {
        bool isSame = r.UInt64() == State.Tree.Sum;
        var seen = CausalContext.ReadDots(ref r);
        if (r.Failed)
            return;
        if (isSame)
        {
            State.Seen.TakeOver(seen);
            return;
        }
        var w = GossipMessage.Branches.Begin();
        for (int branch = 0; branch < HashTree.Width; branch++)
            w.UInt64(State.Tree.Branch(branch));
        Send(w);
    }

    private void ReadBranches(ref ByteReader r)
    {
        var w = GossipMessage.Leaves.Begin();
        for (int branch = 0; branch < HashTree.Width; branch++)
        {
            if (r.UInt64() == State.Tree.Branch(branch))
                continue;
            w.Int32(branch);
            for (int leaf = 0; leaf < HashTree.Width; leaf++)
                w.UInt64(State.Tree.Leaf(branch * HashTree.Width + leaf));
        }
        if (r.Failed)
            return;
        _leaves = w.Length > 1 ? w : null;
        Answered();
    }

    private void AnswerLeaves(ref ByteReader r)
    {
        var w = GossipMessage.Prints.Begin();
        for (int branch = -1; !r.AtEnd && TryReadAbove(ref r, ref branch, HashTree.Width); )
        for (int leaf = branch * HashTree.Width; leaf < (branch + 1) * HashTree.Width; leaf++)
            if (r.UInt64() != State.Tree.Leaf(leaf) && w.Length <= Core.Limits.PageBytes)
                WritePrints(leaf, w);
        if (r.Ok && w.Length > 1)
            Send(w);
    }

    private void WritePrints(int leaf, ByteWriter into)
    {
        into.Int32(leaf);
        int at = into.Length;
        int count = 0;
        into.Int32(0);
        for (var entries = State.EntriesOf(leaf, []); entries.MoveNext(); count++)
        {
            into.UInt64(entries.Hash);
            into.UInt32((uint)ConvergentState.FingerprintOf(entries.Hash, entries.Siblings));
        }
        into.PatchInt32(at, count);
    }

    private void ReadPrints(ref ByteReader r)
    {
        _wasCut = r.Remaining >= Core.Limits.PageBytes;
        for (int leaf = -1; !r.AtEnd && TryReadAbove(ref r, ref leaf, HashTree.Leaves); )
        {
            var theirs = new SortedDictionary<ulong, uint>();
            for (int left = r.Count(sizeof(ulong) + sizeof(uint)); left > 0; left--)
                theirs[r.UInt64()] = r.UInt32();
            for (var entries = State.EntriesOf(leaf, []); entries.MoveNext(); )
                if (
                    !theirs.Remove(entries.Hash, out uint print)
                    || print != (uint)ConvergentState.FingerprintOf(entries.Hash, entries.Siblings)
                )
                    _differing.Enqueue(entries.Hash);
            foreach (ulong hash in theirs.Keys)
                _differing.Enqueue(hash);
        }
        if (r.Ok)
            Answered();
        else
            _differing.Clear();
    }

    private void ReadItems(ref ByteReader r)
    {
        bool wantsAnswer = r.Bool();
        bool isAnswer = !wantsAnswer && Expects(GossipMessage.Items);
        var seen = CausalContext.ReadDots(ref r);
        var hashes = new List<ulong>();
        var removedHere = new List<Dot>();
        for (int left = r.Count(sizeof(ulong) + 2 * sizeof(int)); left > 0; left--)
        {
            ulong hash = r.UInt64();
            ReadOnlySpan<byte> key = r.Sized();
            ReadOnlySpan<byte> theirs = r.Sized();
            if (key.Length > ConvergentState.MaxKeyBytes || !Sibling.AreWellFormed(theirs))
                r.Fail();
            if (r.Failed)
                return;
            hashes.Add(hash);
            if (key.IsEmpty && !State.TryFind(hash, out key, out _))
                continue; // both removed it meanwhile
            byte[] own = key.ToArray();
            State.Merge(own, theirs, seen);
            removedHere.AddRange(Sibling.DotsOf(theirs).Except(Sibling.DotsOf(State.Find(own))));
        }
        if (r.Ok && wantsAnswer)
            Send(Items(hashes, removedHere, wantsAnswer: false));
        if (r.Failed || !isAnswer || hashes.Count == 0 || hashes[0] != _differing.Peek())
            return;
        Answered();

        // If the peer still holds dots that were removed here, the batch is sent once more, naming them.
        _toRemove = _toRemove.Count == 0 ? removedHere : [];
        if (_toRemove.Count > 0)
            return;
        foreach (ulong hash in hashes)
            if (_differing.TryPeek(out ulong next) && next == hash)
                _differing.Dequeue();
    }

    /// <summary>The context may be cut short, so the dots that the peer must remove are named in any case.</summary>
    private ByteWriter Items(IEnumerable<ulong> hashes, List<Dot> removedHere, bool wantsAnswer)
    {
        var w = GossipMessage.Items.Begin();
        w.Bool(wantsAnswer);
        State.Seen.WriteDots(w, Core.Limits.ContextBytes, removedHere);
        int at = w.Length;
        int count = 0;
        w.Int32(0);
        foreach (ulong hash in hashes.Where(Fits))
        {
            if (count == MaxItems || w.Length - at > Core.Limits.PageBytes)
                break;
            State.TryFind(hash, out var key, out var siblings);
            w.UInt64(hash);
            w.Sized(key);
            w.Sized(siblings);
            count++;
        }
        w.PatchInt32(at, count);
        return w;
    }

    private bool Fits(ulong hash) => !State.TryFind(hash, out _, out var siblings) || siblings.Length <= MaxEntryBytes;

    /// <summary>Branches and leaves come in ascending order, which bounds the work that one message can cause.</summary>
    private static bool TryReadAbove(ref ByteReader r, ref int previous, int limit)
    {
        int next = r.Int32();
        if (next <= previous || next >= limit)
            r.Fail();
        previous = next;
        return r.Ok;
    }

    private void Send(ByteWriter message) => Core.Send(Peer, message);
}
