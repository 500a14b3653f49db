namespace Quorate.Primitives.Convergent;

/// <summary>
/// Keeps the replicas of one group the same (README.md): each change goes to everybody at once, and what got lost on the way is found by
/// comparing with one other replica after the other. Pure: its owner brings time, messages and peers.
/// </summary>
/// <param name="replica">The own name in dots.</param>
/// <param name="seed">Of whom it compares with first. No other replica has it.</param>
internal sealed class ConvergentCore(long replica, ulong seed)
{
    /// <summary>So often it compares with somebody.</summary>
    public const long CompareMicros = 1_000_000;

    /// <summary>Differences of one message: the rest is found at the next comparison.</summary>
    private const int MostItems = 4_096;

    private const int MostBytes = 1 << 20;

    private enum Word : byte
    {
        /// <summary>So often a change, as <see cref="ConvergentState"/> has it.</summary>
        Changes = 1,

        /// <summary>UInt64 the sum of all; the context. Answered only when that differs.</summary>
        Sum = 2,

        /// <summary>The sums of all branches.</summary>
        Branches = 3,

        /// <summary>So often Int32 a branch that differs, and the sums of its leaves.</summary>
        Leaves = 4,

        /// <summary>So often Int32 a leaf that differs, and its prints.</summary>
        Prints = 5,

        /// <summary>
        /// Bool whether the answer is wanted; the context; Int32 a count, and so often UInt64 the hash of an entry that differs, Sized
        /// its key (empty: it is not here) and Sized its siblings.
        /// </summary>
        Items = 6,
    }

    private readonly ByteWriter _changes = new(1024);
    private Prng _chance = new(seed);
    private long _compareAt;
    private int _turn;

    public GossipLimits Limits { get; init; } = GossipLimits.Default;

    /// <summary>Gets the peers whose sum was equal to this replica's at a comparison.</summary>
    public SortedSet<byte> Matched { get; } = [];

    public ConvergentState State { get; } = new(replica, (long)(seed >> 2) + 1);

    /// <summary>What is to be sent: to one peer, or to all (0). Its owner empties it.</summary>
    public List<(byte To, byte[] Bytes)> Outbox { get; } = [];

    /// <summary>Entries that a comparison found to differ.</summary>
    public long Mended { get; private set; }

    public long NextWake => _changes.Length > 0 ? 0 : _compareAt;

    /// <summary>A change of this replica's own is to be told to everybody.</summary>
    public void Tell(ReadOnlySpan<byte> change)
    {
        _changes.Bytes(change);
        if (_changes.Length >= MostBytes) SendChanges();
    }

    /// <param name="now">When.</param>
    /// <param name="peers">Who is linked now.</param>
    public void Pump(Instant now, IReadOnlyList<byte> peers)
    {
        if (_changes.Length > 0) SendChanges();
        if (now.Micros < _compareAt) return;
        _compareAt = now.Micros + CompareMicros / 2 + _chance.Below(CompareMicros);
        if (peers.Count == 0) return;
        _turn = _turn == 0 ? (int)_chance.Below(peers.Count) : _turn + 1;
        var w = Begin(Word.Sum);
        w.UInt64(State.Tree.Sum);
        State.Seen.Write(w);
        Send(peers[_turn % peers.Count], w);
    }

    /// <summary>False when it cannot be read.</summary>
    public bool Receive(byte from, ReadOnlySpan<byte> message)
    {
        var r = new ByteReader(message);
        switch ((Word)r.Byte())
        {
            case Word.Changes:
                while (!r.AtEnd)
                    if (!State.Merge(ref r)) return false;
                return true;
            case Word.Sum: return HearSum(from, ref r);
            case Word.Branches: return HearBranches(from, ref r);
            case Word.Leaves: return HearLeaves(from, ref r);
            case Word.Prints: return HearPrints(from, ref r);
            case Word.Items: return HearItems(from, ref r);
            default: return true; // a later release's
        }
    }

    private bool HearSum(byte from, ref ByteReader r)
    {
        ulong sum = r.UInt64();
        var seen = CausalContext.Read(ref r);
        if (r.Failed) return false;
        bool isSame = sum == State.Tree.Sum;
        Mutants.Swap(Mutant.ContextOvertakesData, ref isSame, true);
        if (isSame)
        {
            Matched.Add(from);
            State.Seen.TakeOver(seen);
            return true;
        }
        var w = Begin(Word.Branches);
        for (int branch = 0; branch < HashTree.Width; branch++) w.UInt64(State.Tree.Branch(branch));
        Send(from, w);
        return true;
    }

    private bool HearBranches(byte from, ref ByteReader r)
    {
        var w = Begin(Word.Leaves);
        for (int branch = 0; branch < HashTree.Width; branch++)
        {
            if (r.UInt64() == State.Tree.Branch(branch) || w.Length > MostBytes) continue;
            w.Int32(branch);
            for (int leaf = 0; leaf < HashTree.Width; leaf++) w.UInt64(State.Tree.Leaf(branch * HashTree.Width + leaf));
        }
        if (r.Ok && w.Length > 1) Send(from, w);
        return r.Ok;
    }

    private bool HearLeaves(byte from, ref ByteReader r)
    {
        var w = Begin(Word.Prints);
        while (!r.AtEnd && r.Ok)
        {
            int branch = r.Int32();
            if ((uint)branch >= HashTree.Width) return false;
            for (int i = 0; i < HashTree.Width; i++)
            {
                int leaf = branch * HashTree.Width + i;
                if (r.UInt64() == State.Tree.Leaf(leaf) || w.Length > MostBytes) continue;
                w.Int32(leaf);
                State.WritePrints(leaf, w);
            }
        }
        if (r.Ok && w.Length > 1) Send(from, w);
        return r.Ok;
    }

    private bool HearPrints(byte from, ref ByteReader r)
    {
        var differ = new List<ulong>();
        while (!r.AtEnd && r.Ok)
        {
            int leaf = r.Int32();
            if ((uint)leaf >= HashTree.Width * HashTree.Width) return false;
            State.FindDifferences(leaf, ref r, differ);
        }
        if (r.Ok && differ.Count > 0) SendItems(from, differ, isAsked: true);
        return r.Ok;
    }

    private bool HearItems(byte from, ref ByteReader r)
    {
        bool isAsked = r.Bool();
        var seen = CausalContext.Read(ref r);
        var answer = new List<ulong>();
        for (int left = r.Count(sizeof(ulong) + 2 * sizeof(int)); left > 0 && r.Ok; left--)
        {
            ulong hash = r.UInt64();
            ReadOnlySpan<byte> key = r.Sized(), theirs = r.Sized();
            if (r.Failed) return false;
            answer.Add(hash);
            if (key.IsEmpty && !State.TryFind(hash, out key, out _)) continue; // both removed it meanwhile
            State.Merge(key.ToArray(), theirs, seen);
            Mended++;
        }
        if (r.Ok && isAsked) SendItems(from, answer, isAsked: false);
        return r.Ok;
    }

    private void SendItems(byte to, List<ulong> hashes, bool isAsked)
    {
        var w = Begin(Word.Items);
        w.Bool(isAsked);
        State.Seen.Write(w);
        int at = w.Length, count = 0;
        w.Int32(0);
        foreach (ulong hash in hashes)
        {
            State.TryFind(hash, out var key, out var siblings);
            bool isCut = count >= MostItems || w.Length > MostBytes;
#if MUTANTS
            if (isCut && Mutants.On(Mutant.CutOffIsAbsent))
            {
                isCut = false;
                key = siblings = default;
            }
#endif
            if (isCut) break;
            w.UInt64(hash);
            w.Sized(key);
            w.Sized(siblings);
            count++;
        }
        w.PatchInt32(at, count);
        Send(to, w);
    }

    private void SendChanges()
    {
        var w = Begin(Word.Changes);
        w.Bytes(_changes.Written);
        _changes.Clear();
        Send(0, w);
    }

    private static ByteWriter Begin(Word word)
    {
        var w = new ByteWriter(256);
        w.Byte((byte)word);
        return w;
    }

    private void Send(byte to, ByteWriter message) => Outbox.Add((to, message.Written.ToArray()));
}
