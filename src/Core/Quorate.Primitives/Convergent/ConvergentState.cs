using System.Buffers.Binary;
using Quorate.Primitives.Inventory;
using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Convergent;

/// <summary>
/// Holds entries that any replica may change concurrently and that converge (README.md). An entry has one sibling for each concurrent
/// writer. Maps, registers, sets, flags and counters are all stored as such entries.
/// <code>
/// change: Sized key; Int32 a count, then the Dot of each sibling that it replaces; Bool whether it adds one; then that Sibling
/// </code>
/// </summary>
/// <param name="replica">This replica's name in dots.</param>
/// <param name="firstPosition">The first position of <see cref="Changed"/>.</param>
internal sealed class ConvergentState(long replica, long firstPosition = 1)
{
    public const int MaxKeyBytes = RowKeys.MaxKeyBytes;

    /// <summary>The maximum number of siblings that local writes may leave in an entry.</summary>
    public const int MaxSiblings = 100;

    /// <summary>The work of recording a change in the context and in the tree.</summary>
    private const int MergeWork = 4 * Work.Change;

    private readonly RowTable _rows = CreateRows();
    private readonly List<Dot> _replaced = [];
    private readonly ByteWriter _value = new(256);
    private readonly ByteWriter _change = new(256);
    private long _rewriteWork;

    public long Replica => replica;

    /// <summary>Gets a number that grows with each local change, and whenever a merge changes an entry.</summary>
    public long Version { get; private set; }

    public CausalContext Seen { get; } = new();

    public HashTree Tree { get; } = new();

    public ChangedKeys Changed { get; } = new(firstPosition);

    public TurnMeter Meter
    {
        get => _rows.Meter;
        set => _rows.Meter = value;
    }

    public int Count => _rows.Count;

    public PrimitiveListing Listing => new(_rows, store: null);

    public long Bytes => _rows.Bytes;

    /// <summary>Gets the memory that deleted entries and values have left unused.</summary>
    public long UnusedBytes => Math.Max(0, _rows.Memory.Held - _rows.Memory.Live);

    /// <summary>Runs one short step of releasing that memory. Returns false if there was nothing to do.</summary>
    public bool Compact() => _rows.Compact() || _rows.Shrink();

    private static RowTable CreateRows()
    {
        var rows = new RowTable(findsEnds: false, tracksSizes: true);
        rows.OrderBuckets();
        return rows;
    }

    /// <summary>Returns the concatenated siblings of an entry, or an empty span if the entry does not exist.</summary>
    public ReadOnlySpan<byte> Find(ReadOnlySpan<byte> key) => _rows.Find(key) is not 0 and var row ? _rows.Value(row) : default;

    /// <summary>Gets the first entry at or after this key. Returns false if there is none.</summary>
    public bool TryGetFrom(ReadOnlySpan<byte> from, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> siblings)
    {
        int row = _rows.At(_rows.Seek(from));
        key = row == 0 ? default : _rows.Key(row);
        siblings = row == 0 ? default : _rows.Value(row);
        return row != 0;
    }

    /// <summary>Writes a value that replaces the specified siblings, or all local ones. Returns the change to send to peers.</summary>
    public ReadOnlySpan<byte> Write(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value, long stamp, IReadOnlyList<Dot>? over)
    {
        var here = Sibling.DotsOf(Find(key));
        var replaced = over ?? here;
        Mutants.Swap(Mutant.WriteReplacesUnseen, ref replaced, here);
        long number = Seen.LastOf(replica) + 1;
        long above = Math.Max(stamp, NewestOf(Find(key)) + 1);
        Mutants.Swap(Mutant.DotsCountedByEntry, ref number, here.LastOrDefault(d => d.Replica == replica).Number + 1);
        Mutants.Swap(Mutant.StampByClockAlone, ref above, stamp);
        BeginChange(key, replaced);
        _change.Bool(true);
        new Sibling
        {
            Dot = new Dot(replica, number),
            Stamp = above,
            Value = value,
        }.Write(_change);
        return ApplyLocalChange();
    }

    /// <summary>Checks whether a write stays within the sibling limit. Each write that is based on a stale read adds a sibling.</summary>
    public bool CanAddSibling(ReadOnlySpan<byte> key, IReadOnlyList<Dot>? over)
    {
        if (over is null)
            return true;
        int left = Sibling.DotsOf(Find(key)).Count(d => !over.Contains(d));
        Mutants.Swap(Mutant.SiblingsWithoutEnd, ref left, 0);
        return left < MaxSiblings;
    }

    /// <summary>Returns the bytes that the entry's siblings would have after such a write.</summary>
    public int BytesAfterWrite(ReadOnlySpan<byte> key, int valueBytes, IReadOnlyList<Dot>? over)
    {
        int bytes = Sibling.HeaderBytes + valueBytes;
        if (over is null)
            return bytes;
        for (var r = new ByteReader(Find(key)); !r.AtEnd; )
        {
            var sibling = Sibling.Read(ref r);
            if (!over.Contains(sibling.Dot))
                bytes += Sibling.HeaderBytes + sibling.Value.Length;
        }
        return bytes;
    }

    /// <summary>Removes the specified siblings, or all local ones. A concurrent write at another replica survives.</summary>
    public ReadOnlySpan<byte> Remove(scoped ReadOnlySpan<byte> key, IReadOnlyList<Dot>? over)
    {
        BeginChange(key, over ?? Sibling.DotsOf(Find(key)));
        _change.Bool(false);
        return ApplyLocalChange();
    }

    /// <summary>Estimates the work of changing an entry, which is copied and hashed before and after.</summary>
    public static long WorkOfChange(ReadOnlySpan<byte> siblings) => MergeWork + 4L * siblings.Length;

    public static bool IsCounter(ReadOnlySpan<byte> key) => key is [(byte)PrimitiveKind.Counter, ..];

    /// <summary>Returns whether an addition would overflow neither this replica's sum nor the counter's value.</summary>
    public bool CanAdd(ReadOnlySpan<byte> key, long amount)
    {
        Int128 own = (Int128)OwnShare(key, []) + amount;
        Int128 total = GossipCounters.ExactValue(Find(key)) + amount;
        return amount == 0 || (amount > 0 ? Int128.Max(own, total) <= long.MaxValue : Int128.Min(own, total) >= long.MinValue);
    }

    /// <summary>Adds to a counter, if <see cref="CanAdd"/>: each replica has a sibling with the sum of what was added there.</summary>
    public ReadOnlySpan<byte> Add(scoped ReadOnlySpan<byte> key, long amount, long stamp)
    {
        var own = new List<Dot>();
        Span<byte> value = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, checked(OwnShare(key, own) + amount));
        return Write(key, value, stamp, own);
    }

    private long OwnShare(ReadOnlySpan<byte> key, List<Dot> dots)
    {
        long share = 0;
        for (var r = new ByteReader(Find(key)); !r.AtEnd; )
        {
            var sibling = Sibling.Read(ref r);
            bool isOwn = sibling.Dot.Replica == replica;
            Mutants.Swap(Mutant.CounterTakesAll, ref isOwn, true);
            if (!isOwn)
                continue;
            dots.Add(sibling.Dot);
            share = GossipCounters.Share(sibling.Value);
        }
        return share;
    }

    /// <summary>
    /// Merges changes up to the end of the reader, or until rewriting entries has taken the specified work. A small change can rewrite an
    /// entry that is large only here. Returns false if a change is malformed.
    /// </summary>
    public bool MergeSome(scoped ref ByteReader r, long maxWork)
    {
        for (long began = _rewriteWork; !r.AtEnd && _rewriteWork - began <= maxWork; )
            if (!Merge(ref r))
                return false;
        return true;
    }

    /// <summary>Merges a change, however often and in whatever order it arrives. Returns false if it is malformed.</summary>
    public bool Merge(scoped ref ByteReader r)
    {
        var key = r.Sized();
        _replaced.Clear();
        for (int left = r.Count(Dot.Bytes); left > 0; left--)
            _replaced.Add(Dot.Read(ref r));
        var added = r.Bool() ? Sibling.Read(ref r) : default;
        if (r.Failed || key.IsEmpty || key.Length > MaxKeyBytes)
            return false;
        bool isNew = added.Dot != default && !Seen.Has(added.Dot);
        Mutants.Swap(Mutant.SeenChangeTakenAgain, ref isNew, added.Dot != default);
#if MUTANTS
        if (Mutants.On(Mutant.RemovalTakesUnseen) && added.Dot == default)
            _replaced.AddRange(Sibling.DotsOf(Find(key)));
#endif
        _replaced.Sort();
        Store(key, dot => _replaced.BinarySearch(dot) < 0, isNew ? added : default);
        bool remembers = true;
        Mutants.Swap(Mutant.RemovalUnseen, ref remembers, false);
        if (remembers)
            foreach (var dot in _replaced)
                Seen.Add(dot);
        if (isNew)
            Seen.Add(added.Dot);
        return true;
    }

    /// <summary>
    /// Merges another replica's copy of an entry. A sibling that the other replica has seen but does not hold was removed there.
    /// </summary>
    /// <param name="theirs">The entry's siblings at the other replica; empty if it does not have the entry.</param>
    public void Merge(ReadOnlySpan<byte> key, ReadOnlySpan<byte> theirs, CausalContext seen)
    {
        var listed = Sibling.DotsOf(theirs);
        Store(key, dot => listed.Contains(dot) || !IsRemoved(dot, seen), default);
        for (var r = new ByteReader(theirs); !r.AtEnd; )
        {
            var sibling = Sibling.Read(ref r);
            if (Seen.Has(sibling.Dot))
                continue;
            Store(key, static _ => true, sibling);
            Seen.Add(sibling.Dot);
        }
    }

    /// <summary>Removes those siblings of an entry that another replica has removed.</summary>
    public void Drop(ReadOnlySpan<byte> key, HashSet<Dot> removed) => Store(key, dot => !removed.Contains(dot), default);

    /// <summary>Writes a change that adds one sibling and replaces none.</summary>
    public static void WriteAddition(ByteWriter into, ReadOnlySpan<byte> key, Sibling sibling)
    {
        into.Sized(key);
        into.Int32(0);
        into.Bool(true);
        sibling.Write(into);
    }

    /// <summary>Returns whether a replica with this context, which does not hold the dot, has removed it.</summary>
    public static bool IsRemoved(Dot dot, CausalContext seen)
    {
        bool isRemoved = seen.Has(dot);
        Mutants.Swap(Mutant.AbsentIsRemoved, ref isRemoved, true);
        return isRemoved;
    }

    // ---- Leaves of the tree

    public static int LeafOf(ReadOnlySpan<byte> key) => RowStore.BucketOf(Hash64.Of(key, 0));

    /// <summary>Returns the entries of a leaf from this key on.</summary>
    public LeafEntries EntriesOf(int leaf, ReadOnlySpan<byte> from) => new(_rows, leaf, from);

    /// <summary>Finds the entry whose key has this hash.</summary>
    public bool TryFind(ulong hash, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> siblings)
    {
        key = siblings = default;
        for (var entries = EntriesOf(RowStore.BucketOf(hash), []); key.IsEmpty && entries.MoveNext(); )
        {
            if (entries.Hash != hash)
                continue;
            key = entries.Key;
            siblings = entries.Siblings;
        }
        return !key.IsEmpty;
    }

    /// <summary>Returns what an entry adds to the sums of the tree.</summary>
    public static ulong FingerprintOf(ulong keyHash, ReadOnlySpan<byte> siblings)
    {
        ulong print = Hash64.Of(siblings, keyHash);
        Mutants.Swap(Mutant.PrintOfKeyAlone, ref print, keyHash);
        return print;
    }

    private ulong FingerprintOf(int row) => FingerprintOf(_rows[row].Hash, _rows.Value(row));

    // ---- Changes

    private void BeginChange(ReadOnlySpan<byte> key, IReadOnlyList<Dot> over)
    {
        _change.Clear();
        _change.Sized(key);
        Dot.WriteList(_change, over);
    }

    private ReadOnlySpan<byte> ApplyLocalChange()
    {
        var r = new ByteReader(_change.Written);
        Merge(ref r);
        Version++;
        return _change.Written;
    }

    /// <summary>Filters an entry's siblings and optionally adds one. They stay in dot order, so equal entries have equal bytes.</summary>
    private void Store(ReadOnlySpan<byte> key, Predicate<Dot> keeps, Sibling added)
    {
        int row = _rows.Find(key);
        bool adds = added.Dot != default;
        Meter.Spend(MergeWork);
        if (!adds && (row == 0 || KeepsAll(_rows.Value(row), keeps)))
            return; // copying and hashing a large entry is slow
        _value.Clear();
        for (var r = new ByteReader(row == 0 ? default : _rows.Value(row)); !r.AtEnd; )
        {
            var sibling = Sibling.Read(ref r);
            bool isBefore = adds && added.Dot.CompareTo(sibling.Dot) < 0;
            Mutants.Swap(Mutant.SiblingsAsTheyCame, ref isBefore, false);
            if (isBefore)
            {
                added.Write(_value);
                adds = false;
            }
            if (keeps(sibling.Dot))
                sibling.Write(_value);
        }
        if (adds)
            added.Write(_value);
        if (IsCounter(key))
            DropReplacedShares();
        long work = 2L * (_value.Length + (row == 0 ? 0 : _rows.Value(row).Length)); // both are hashed
        Meter.Spend(work);
        _rewriteWork += work;
        ulong before = row == 0 ? 0 : FingerprintOf(row);
        int leaf = row == 0 ? LeafOf(key) : RowStore.BucketOf(_rows[row].Hash);
        if (_value.Length == 0)
            _rows.Remove(row);
        else if (row != 0)
            _rows.SetValue(row, _value.Written);
        else
            row = _rows.Add(key, _value.Written, 0);
        ulong after = _value.Length == 0 ? 0 : FingerprintOf(row);
        Mutants.Swap(Mutant.TreeForgetsRemovals, ref after, after == 0 ? before : after);
        if (before == after)
            return;
        Tree.Change(leaf, before, after);
        Changed.Add(key);
        Version++;
    }

    /// <summary>
    /// Keeps only the last sibling of each replica (README.md, rule 12). A change names only the sibling before it, so after a lost change
    /// an older one would stay, and be counted again.
    /// </summary>
    private void DropReplacedShares()
    {
#if MUTANTS
        if (Mutants.On(Mutant.CounterKeepsReplacedShare))
            return;
#endif
        int kept = 0;
        for (var r = new ByteReader(_value.Written); !r.AtEnd; )
        {
            int start = r.Position;
            long owner = Sibling.Read(ref r).Dot.Replica;
            var next = r;
            if (!r.AtEnd && next.Int64() == owner)
                continue;
            _value.Written[start..r.Position].CopyTo(_value.WrittenMutable[kept..]);
            kept += r.Position - start;
        }
        _value.Length = kept;
    }

    private static bool KeepsAll(ReadOnlySpan<byte> siblings, Predicate<Dot> keeps)
    {
        for (var r = new ByteReader(siblings); !r.AtEnd; )
            if (!keeps(Sibling.Read(ref r).Dot))
                return false;
        return true;
    }

    private static long NewestOf(ReadOnlySpan<byte> siblings)
    {
        long newest = 0;
        for (var r = new ByteReader(siblings); !r.AtEnd; )
            newest = Math.Max(newest, Sibling.Read(ref r).Stamp);
        return Math.Min(newest, long.MaxValue - 1);
    }
}
