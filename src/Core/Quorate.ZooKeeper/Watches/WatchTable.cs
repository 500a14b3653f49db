using Quorate.Primitives.Tree;
using Quorate.Runtime.Memory;

namespace Quorate.ZooKeeper;

/// <summary>
/// The ways in which a connection watches a path. These flags replace ZooKeeper's separate data and child tables (zookeeper.md §1.7).
/// </summary>
[Flags]
internal enum WatchModes : byte
{
    None = 0,
    Data = 1,
    Child = 2,
    Persistent = 4,
    Recursive = 8,
    Any = 15,
}

/// <summary>
/// Stores the member's watches as struct rows, which are indexed by owner and path, and linked for each of the two. An owner is a
/// connection's slot number. There is at most one row per path and owner, so a connection that watches a path in several modes gets one
/// event. The owners of a path are kept in order of first registration.
/// </summary>
internal sealed class WatchTable
{
    private const int RowBytes = 32,
        PathBytes = 64;

    private readonly TurnMeter _meter;
    private readonly ClientMemory? _memory;
    private readonly StructPool<Row> _rows = new();
    private readonly HashIndex<Row> _index;
    private readonly WatchedPaths _paths;
    private readonly Chunks<OwnerRow> _owners = new();
    private readonly List<WatchWalk> _walks = [];
    private int _freeRow;

    /// <summary>The watched paths that the current event has yet to visit, with the modes that it fires there.</summary>
    private readonly Stack<(int Path, WatchModes Modes)> _firing = new();
    private readonly WatchWalk _firingWalk = new() { OfPath = true };
    private WatchModes _firingModes;
    private long _fire;

    /// <param name="memory">What the watches are charged to; null for no limit.</param>
    public WatchTable(TurnMeter meter, ClientMemory? memory = null)
    {
        (_meter, _memory, _index, _paths) = (meter, memory, new(_rows), new(meter));
        _walks.Add(_firingWalk);
    }

    /// <summary>The watch of one owner on one path.</summary>
    private struct Row : IHashed
    {
        public int Path;
        public int NextOfPath,
            PreviousOfPath,
            NextOfOwner,
            PreviousOfOwner;

        /// <summary>The modes are the lowest bits of the owner, which leaves room for the index within <see cref="RowBytes"/>.</summary>
        public int OwnerAndModes;

        public readonly int Owner => OwnerAndModes >> 4;
        public readonly WatchModes Modes => (WatchModes)OwnerAndModes & WatchModes.Any;
        public readonly ulong Hash => HashOf(Owner, Path);
    }

    /// <summary>An owner's list of watches.</summary>
    private struct OwnerRow
    {
        public int Head,
            Count,
            Data;
        public long Fired;
    }

    /// <summary>Gets the number of rows, one per path and owner.</summary>
    public int Count { get; private set; }
    public int PathCount => _paths.Count;

    /// <summary>Gets the number of watches that ZooKeeper would keep as data watches. wchs, wchc and wchp report only these.</summary>
    public int DataCount { get; private set; }
    public int DataPaths { get; private set; }
    public int DataOwners { get; private set; }

    /// <summary>Gets the number of watches that ZooKeeper would keep as child watches, including persistent ones.</summary>
    public int ChildCount { get; private set; }

    /// <summary>Adds modes to a watch. No event may be between <see cref="BeginFire"/> and its last owner.</summary>
    public void Add(int owner, ReadOnlySpan<byte> path, WatchModes modes)
    {
        int p = _paths.Find(path);
        if (p == 0)
        {
            _memory?.AddWatches(PathBytes + 2L * path.Length);
            p = _paths.Add(path);
        }
        _owners.Cover(owner + 1);
        int r = FindRow(owner, p);
        if (r == 0)
            r = AddRow(owner, p);
        SetModes(r, _rows[r].Modes | modes);
    }

    /// <summary>Decides whether an owner may watch this path. A path that it watches already needs no memory.</summary>
    public bool Admits(int owner, ReadOnlySpan<byte> path) =>
        _memory is null
        || _memory.HasSpace(CostOf(1, path.Length))
        || ModesOf(owner, path) != WatchModes.None
        || Admits(owner, 1, path.Length);

    /// <summary>Decides whether an owner may watch so many more paths of this total length.</summary>
    public bool Admits(int owner, int paths, int length)
    {
        long bytes = CostOf(paths, length),
            held = (long)CountOf(owner) * ClientMemory.WatchBytes;
        return paths == 0 || _memory is null || _memory.Admits(bytes, held + bytes <= ClientMemory.ModestBytes);
    }

    /// <summary>A path takes up to twice its length, because its piece is a power of two.</summary>
    public static long CostOf(int paths, int length) => (long)paths * (RowBytes + PathBytes) + 2L * length;

    public WatchModes ModesOf(int owner, ReadOnlySpan<byte> path) =>
        FindRow(owner, _paths.Find(path)) is not 0 and var r ? _rows[r].Modes : WatchModes.None;

    /// <summary>Removes modes from a watch. Returns false if the owner watches the path in none of them.</summary>
    public bool Remove(int owner, ReadOnlySpan<byte> path, WatchModes modes)
    {
        int r = FindRow(owner, _paths.Find(path));
        if (r == 0 || (_rows[r].Modes & modes) == 0)
            return false;
        Take(r, modes);
        return true;
    }

    /// <summary>Removes an owner's watches as far as the meter allows. Returns true if none is left.</summary>
    public bool RemoveOwner(int owner)
    {
        var enclosing = _meter.Current;
        while (CountOf(owner) > 0 && _meter.MayStep(TurnActivity.Upkeep))
            Take(_owners[owner].Head, WatchModes.Any);
        _meter.Resume(enclosing);
        return CountOf(owner) == 0;
    }

    public int CountOf(int owner) => owner < _owners.Length ? _owners[owner].Count : 0;

    /// <summary>Data watches of an owner.</summary>
    public int DataOf(int owner) => owner < _owners.Length ? _owners[owner].Data : 0;

    /// <summary>Returns the next path that has data watches. Start with -1; the result is -1 after the last.</summary>
    public int NextPath(int path)
    {
        for (path = Math.Max(path + 1, 1); path < _paths.Limit; path++)
            if (_paths[path].Data > 0)
                return path;
        return -1;
    }

    public ReadOnlySpan<byte> PathAt(int p) => _paths.TextOf(p);

    /// <summary>Begins to walk over the watches of one owner, or of one path. <see cref="End"/> follows.</summary>
    public void Begin(WatchWalk walk, int of, bool ofPath)
    {
        walk.OfPath = ofPath;
        walk.Next = ofPath ? _paths[of].Head : _owners[of].Head;
        _walks.Add(walk);
    }

    /// <summary>The next data watch; false after the last.</summary>
    public bool Step(WatchWalk walk, out int owner, out int path)
    {
        while (walk.Next != 0)
        {
            ref var row = ref _rows[walk.Next];
            _meter.Spend(Work.Visit);
            walk.Next = walk.OfPath ? row.NextOfPath : row.NextOfOwner;
            (owner, path) = (row.Owner, row.Path);
            if (IsData(row.Modes))
                return true;
        }
        (owner, path) = (-1, -1);
        return false;
    }

    public void End(WatchWalk walk) => _walks.Remove(walk);

    /// <summary>
    /// Begins to find the owners to notify of an event. Creation and data changes fire the node's data watches and the recursive watches
    /// at or above it; deletion also fires its child watches. A change of children fires child and persistent watches, never recursive
    /// ones.
    /// </summary>
    /// <returns><see langword="false"/> if the event fires no watch.</returns>
    public bool BeginFire(int type, ReadOnlySpan<byte> path)
    {
        _firing.Clear();
        _firingWalk.Next = 0;
        _fire++;
        var modes = type switch
        {
            WatchEvent.ChildrenChanged => WatchModes.Child | WatchModes.Persistent,
            WatchEvent.Deleted => WatchModes.Any,
            _ => WatchModes.Data | WatchModes.Persistent | WatchModes.Recursive,
        };
        if (Count > 0)
            _paths.FindWatched(path, modes, _firing);
        return _firing.Count > 0;
    }

    /// <summary>Visits the next watch of the event, and consumes its one-shot modes regardless of permissions.</summary>
    /// <param name="owner">The owner to notify, or -1 if this watch adds none.</param>
    /// <returns><see langword="false"/> if no watch is left.</returns>
    public bool FireNext(out int owner)
    {
        owner = -1;
        while (_firingWalk.Next == 0)
        {
            if (!_firing.TryPop(out var next))
                return false;
            (_firingWalk.Next, _firingModes) = (_paths[next.Path].Head, next.Modes);
        }
        _meter.Spend(Work.Visit);
        int r = _firingWalk.Next;
        ref var row = ref _rows[r];
        _firingWalk.Next = row.NextOfPath;
        var fired = row.Modes & _firingModes;
        if (fired != WatchModes.None && _owners[row.Owner].Fired != _fire)
            _owners[owner = row.Owner].Fired = _fire;
        var used = fired & (WatchModes.Data | WatchModes.Child);
        Mutants.Swap(Mutant.PersistentTakenWithOneShot, ref used, WatchModes.Any, when: used != WatchModes.None);
        if (used != WatchModes.None)
            Take(r, used);
        return true;
    }

    private static ulong HashOf(int owner, int path) => Hash64.Mix((ulong)path, (ulong)owner);

    private static bool IsData(WatchModes modes) => (modes & (WatchModes.Data | WatchModes.Persistent | WatchModes.Recursive)) != 0;

    private static bool IsChild(WatchModes modes) => (modes & (WatchModes.Child | WatchModes.Persistent)) != 0;

    private int FindRow(int owner, int p)
    {
        if (p == 0 || _paths[p].Head == 0)
            return 0;
        _meter.Spend(Work.Lookup);
        for (int probe = 0; _index.Find(HashOf(owner, p), ref probe) is not 0 and var r; )
            if (_rows[r].Path == p && _rows[r].Owner == owner)
                return r;
        return 0;
    }

    private int AddRow(int owner, int p)
    {
        _meter.Spend(Work.Change);
        _memory?.AddWatches(RowBytes);
        int r = _freeRow;
        if (r != 0)
            _freeRow = _rows[r].NextOfPath;
        else
            r = _rows.Extend();
        ref var path = ref _paths[p];
        ref var own = ref _owners[owner];
        _rows[r] = new Row
        {
            OwnerAndModes = owner << 4,
            Path = p,
            PreviousOfPath = path.Tail,
            NextOfOwner = own.Head,
        };
        _index.Add(r);
        (path.Tail != 0 ? ref _rows[path.Tail].NextOfPath : ref path.Head) = r;
        path.Tail = r;
        if (own.Head != 0)
            _rows[own.Head].PreviousOfOwner = r;
        own.Head = r;
        own.Count++;
        Count++;
        return r;
    }

    private void Take(int r, WatchModes modes)
    {
        SetModes(r, _rows[r].Modes & ~modes);
        if (_rows[r].Modes == WatchModes.None)
            RemoveRow(r);
    }

    private void RemoveRow(int r)
    {
        _meter.Spend(Work.Change + _walks.Count);
        _memory?.AddWatches(-RowBytes);
        _index.Remove(r);
        ref var row = ref _rows[r];
        foreach (var walk in _walks)
            if (walk.Next == r)
                walk.Next = walk.OfPath ? row.NextOfPath : row.NextOfOwner;
        ref var path = ref _paths[row.Path];
        ref var owner = ref _owners[row.Owner];
        (row.PreviousOfPath != 0 ? ref _rows[row.PreviousOfPath].NextOfPath : ref path.Head) = row.NextOfPath;
        (row.NextOfPath != 0 ? ref _rows[row.NextOfPath].PreviousOfPath : ref path.Tail) = row.PreviousOfPath;
        (row.PreviousOfOwner != 0 ? ref _rows[row.PreviousOfOwner].NextOfOwner : ref owner.Head) = row.NextOfOwner;
        if (row.NextOfOwner != 0)
            _rows[row.NextOfOwner].PreviousOfOwner = row.PreviousOfOwner;
        owner.Count--;
        Count--;
        if (path.Head == 0)
        {
            _memory?.AddWatches(-PathBytes - 2L * path.Length);
            _paths.Remove(row.Path);
        }
        row.NextOfPath = _freeRow;
        _freeRow = r;
    }

    private void SetModes(int r, WatchModes modes)
    {
        ref var row = ref _rows[r];
        var before = row.Modes;
        row.OwnerAndModes = (row.Owner << 4) | (int)modes;
        _paths.CountModes(row.Path, before, modes);
        if (IsChild(modes) != IsChild(before))
            ChildCount += IsChild(modes) ? 1 : -1;
        if (IsData(modes) == IsData(before))
            return;
        int change = IsData(modes) ? 1 : -1;
        DataCount += change;
        DataPaths += CountUsed(ref _paths[row.Path].Data, change);
        DataOwners += CountUsed(ref _owners[row.Owner].Data, change);
    }

    /// <summary>Changes a count by one, and returns the change if the count was or becomes zero.</summary>
    private static int CountUsed(ref int count, int change)
    {
        count += change;
        return count == 0 || count == change ? change : 0;
    }
}
