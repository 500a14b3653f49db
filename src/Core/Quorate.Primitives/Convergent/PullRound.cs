namespace Quorate.Primitives.Convergent;

/// <summary>
/// Fetches what one peer has and this replica lacks (README.md, rule 7).
/// <code>
/// 1. The peer sends its version, its context and the sums of its branches.
/// 2. It sends the sums of the leaves of each branch that differs.
/// 3. It sends the leaves that differ, page by page.
/// 4. This replica now has everything that the peer had in step 1. It takes over that context and confirms that version.
/// </code>
/// </summary>
internal sealed class PullRound(ConvergentCore core, PeerState peer, ulong seed) : PeerSync(core, peer.Id)
{
    private const int LeafSumsBytes = HashTree.Width * sizeof(ulong);

    private readonly List<byte> _branches = [];
    private readonly Stack<(int Leaf, ulong Sum)> _leaves = [];
    private readonly List<(int Leaf, ulong Sum)> _askedLeaves = [];
    private Prng _random = new(seed);
    private ulong _id;
    private GossipMessage _expected;
    private (long Replica, long Version, CausalContext Seen)? _source;
    private PagePosition _from = PagePosition.Start;
    private PageRequest? _page;
    private bool _foundAbsent;

    private int BranchesPerRequest => Math.Min(_branches.Count, Math.Max(1, Core.Limits.PageBytes / LeafSumsBytes));

    /// <summary>Handles the answer to a request. Returns false if it is malformed.</summary>
    public bool Receive(GossipMessage kind, ref ByteReader r)
    {
        ulong id = r.UInt64();
        long replica = r.Int64();
        if (r.Failed || !IsWaiting || id != _id)
            return r.Ok;
        if (kind != _expected && kind != GossipMessage.Absent)
            return false;
        if (kind == GossipMessage.Absent)
            peer.ObserveAbsence();
        else
            peer.Observe(replica);
        _foundAbsent = kind == GossipMessage.Absent;

        // A peer that restarted during the round no longer has what the context of step 1 covers.
        bool isOtherReplica = _source is { } source && source.Replica != replica;
        Mutants.Swap(Mutant.PullSpansRestart, ref isOtherReplica, false);
        bool isValid =
            _foundAbsent
            || isOtherReplica
            || kind switch
            {
                GossipMessage.Summary => ReadSummary(replica, ref r),
                GossipMessage.LeafSums => ReadLeafSums(ref r),
                _ => ReadPage(ref r),
            };
        if (_foundAbsent || isOtherReplica || !isValid)
            Reset();
        Answered();
        return isValid;
    }

    protected override ByteWriter? NextRequest()
    {
        if (_foundAbsent)
        {
            _foundAbsent = false;
            return null;
        }
        if (_source is not { } source)
            return AskSummary();
        if (_branches.Count > 0)
            return AskLeafSums();
        if (AskPage() is { } request)
            return request;
        State.Seen.TakeOver(source.Seen);
        var confirm = GossipMessage.Confirm.Begin();
        confirm.Int64(State.Replica);
        confirm.Int64(source.Replica);
        confirm.Int64(source.Version);
        Core.Send(Peer, confirm);
        Reset();
        return null;
    }

    private void Reset()
    {
        _source = null;
        _page = null;
        _from = PagePosition.Start;
        _branches.Clear();
        _leaves.Clear();
        _leaves.TrimExcess();
        _askedLeaves.Clear();
        _askedLeaves.TrimExcess();
    }

    private ByteWriter Begin(GossipMessage request, GossipMessage answer)
    {
        _id = _random.Next();
        _expected = answer;
        var w = request.Begin();
        w.UInt64(_id);
        return w;
    }

    private ByteWriter AskSummary()
    {
        var w = Begin(GossipMessage.AskSummary, GossipMessage.Summary);
        w.Int64(State.Replica);
        w.UInt64(State.Tree.Sum);
        return w;
    }

    private bool ReadSummary(long replica, ref ByteReader r)
    {
        _source = (replica, r.Int64(), CausalContext.ReadRanges(ref r));
        Mutants.Run(Mutant.ContextOvertakesData, () => State.Seen.TakeOver(_source.Value.Seen));
        if (!r.Bool())
            return r.Ok;

        // In random order, so that rounds with several peers at once fetch different leaves.
        for (int branch = 0; branch < HashTree.Width; branch++)
            if (r.UInt64() != State.Tree.Branch(branch))
                _branches.Insert((int)_random.Below(_branches.Count + 1), (byte)branch);
        return r.Ok;
    }

    private ByteWriter AskLeafSums()
    {
        var w = Begin(GossipMessage.AskLeafSums, GossipMessage.LeafSums);
        w.Sized([.. _branches.Take(BranchesPerRequest)]);
        return w;
    }

    private bool ReadLeafSums(ref ByteReader r)
    {
        foreach (byte branch in _branches.Take(BranchesPerRequest))
            for (int leaf = branch * HashTree.Width; leaf < (branch + 1) * HashTree.Width; leaf++)
            {
                ulong sum = r.UInt64();
                if (sum != State.Tree.Leaf(leaf))
                    _leaves.Push((leaf, sum));
            }
        _branches.RemoveRange(0, BranchesPerRequest);
        return r.Ok;
    }

    /// <summary>Returns null if no leaf differs any more.</summary>
    private ByteWriter? AskPage()
    {
        _page = null;
        _askedLeaves.Clear();
        while (_page?.IsFull != true && _leaves.TryPop(out var next))
        {
            if (next.Sum == State.Tree.Leaf(next.Leaf))
            {
                if (_page is null)
                    _from = PagePosition.Start;
                continue;
            }
            _askedLeaves.Add(next);
            (_page ??= new PageRequest(_from)).AddLeaf(State, next.Leaf, Core.Limits);
        }
        if (_page is null)
            return null;
        var w = Begin(GossipMessage.AskPage, GossipMessage.Page);
        _page.Write(w);
        return w;
    }

    private bool ReadPage(ref ByteReader r)
    {
        if (!_page!.Apply(State, Core.Limits, ref r, out int leavesDone, out _from))
            return false;
        for (int i = _askedLeaves.Count - 1; i >= leavesDone; i--)
            _leaves.Push(_askedLeaves[i]);
        return true;
    }
}
