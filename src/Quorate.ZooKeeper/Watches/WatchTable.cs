using System.Buffers.Binary;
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
/// Stores the member's watches as struct rows, indexed by path and linked by owner, where an owner is a connection's slot number. There is
/// at most one row per path and owner, so a connection that watches a path in several modes gets one event. The owners of a path are kept
/// in order of first registration.
/// </summary>
/// <param name="memory">What the watches are charged to; null for no limit.</param>
internal sealed class WatchTable(TurnMeter meter, ClientMemory? memory = null)
{
    private const int RowBytes = 32,
        PathBytes = 64;

    /// <summary>The watch of one owner on one path.</summary>
    private struct Row
    {
        public int Owner,
            Path;
        public int NextOfPath,
            PreviousOfPath,
            NextOfOwner,
            PreviousOfOwner;
        public WatchModes Modes;
    }

    /// <summary>A watched path and its list of watches.</summary>
    private struct PathRow
    {
        public ulong Hash;
        public int Handle,
            Length,
            NextInBucket,
            Head,
            Tail,
            Count,
            Data;
    }

    /// <summary>An owner's list of watches.</summary>
    private struct OwnerRow
    {
        public int Head,
            Count,
            Data;
        public long Fired;
    }

    private readonly PathSlab _slab = new();
    private readonly Chunks<Row> _rows = new();
    private readonly Chunks<PathRow> _paths = new();
    private readonly Chunks<OwnerRow> _owners = new();

    /// <summary>The hash buckets, which hold a path index + 1. During growth, each new path moves a few older buckets.</summary>
    private int[] _buckets = new int[16];
    private int[]? _older;
    private int _moved;
    private int _rowsUsed,
        _pathsUsed,
        _freeRow = -1,
        _freePath = -1;
    private int[] _hit = new int[16];
    private int _hits;
    private long _fire;
    private int _recursive;
    private readonly List<WatchWalk> _walks = [];

    /// <summary>Gets the number of rows, one per path and owner.</summary>
    public int Count { get; private set; }

    public int PathCount { get; private set; }

    /// <summary>Gets the number of watches that ZooKeeper would keep as data watches. wchs, wchc and wchp report only these.</summary>
    public int DataCount { get; private set; }

    public int DataPaths { get; private set; }
    public int DataOwners { get; private set; }

    /// <summary>Gets the number of watches that ZooKeeper would keep as child watches, including persistent ones.</summary>
    public int ChildCount { get; private set; }

    public void Add(int owner, ReadOnlySpan<byte> path, WatchModes modes)
    {
        ulong hash = Hash(path);
        int p = FindPath(path, hash);
        if (p < 0)
            p = AddPath(path, hash);
        _owners.Cover(owner + 1);
        int r = FindRow(owner, p);
        if (r < 0)
            r = AddRow(owner, p);
        SetModes(r, _rows[r].Modes | modes);
    }

    /// <summary>Decides whether an owner may watch this path. A path that it watches already needs no memory.</summary>
    public bool Admits(int owner, ReadOnlySpan<byte> path) =>
        memory is null
        || memory.HasSpace(CostOf(1, path.Length))
        || ModesOf(owner, path) != WatchModes.None
        || Admits(owner, 1, path.Length);

    /// <summary>Decides whether an owner may watch so many more paths of this total length.</summary>
    public bool Admits(int owner, int paths, int length)
    {
        long bytes = CostOf(paths, length),
            held = owner < _owners.Length ? (long)_owners[owner].Count * ClientMemory.WatchBytes : 0;
        return paths == 0 || memory is null || memory.Admits(bytes, held + bytes <= ClientMemory.ModestBytes);
    }

    /// <summary>A path takes up to twice its length, because its piece is a power of two.</summary>
    private static long CostOf(int paths, int length) => (long)paths * (RowBytes + PathBytes) + 2L * length;

    public WatchModes ModesOf(int owner, ReadOnlySpan<byte> path)
    {
        int p = FindPath(path, Hash(path));
        int r = p < 0 || owner >= _owners.Length ? -1 : FindRow(owner, p);
        return r < 0 ? WatchModes.None : _rows[r].Modes;
    }

    /// <summary>Removes modes from a watch. Returns false if the owner watches the path in none of them.</summary>
    public bool Remove(int owner, ReadOnlySpan<byte> path, WatchModes modes)
    {
        int p = FindPath(path, Hash(path));
        int r = p < 0 || owner >= _owners.Length ? -1 : FindRow(owner, p);
        if (r < 0 || (_rows[r].Modes & modes) == 0)
            return false;
        Take(r, modes);
        return true;
    }

    /// <summary>Removes an owner's watches, up to a budget that it decrements. Returns true if none is left.</summary>
    public bool RemoveOwner(int owner, ref int max)
    {
        if (owner >= _owners.Length)
            return true;
        for (; _owners[owner].Count > 0 && max > 0; max--)
            Take(_owners[owner].Head, WatchModes.Any);
        return _owners[owner].Count == 0;
    }

    /// <summary>Data watches of an owner.</summary>
    public int DataOf(int owner) => owner < _owners.Length ? _owners[owner].Data : 0;

    /// <summary>Returns the next path that has data watches. Start with -1; the result is -1 after the last.</summary>
    public int NextPath(int path)
    {
        while (++path < _pathsUsed)
            if (_paths[path].Data > 0)
                return path;
        return -1;
    }

    public ReadOnlySpan<byte> PathAt(int p) => _slab.At(_paths[p].Handle, _paths[p].Length);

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
        while (walk.Next >= 0)
        {
            ref var row = ref _rows[walk.Next];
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
    /// Returns each owner to notify of an event, once, in a buffer that is valid until the next call. One-shot watches are consumed
    /// regardless of permissions. Creation and data changes fire the node's data watches and the recursive watches at or above it; deletion
    /// also fires its child watches. A change of children fires child and persistent watches, never recursive ones.
    /// </summary>
    public ReadOnlySpan<int> Fire(int type, ReadOnlySpan<byte> path)
    {
        _hits = 0;
        if (Count == 0)
            return default;
        _fire++;
        var fired = type switch
        {
            WatchEvent.ChildrenChanged => WatchModes.Child | WatchModes.Persistent,
            WatchEvent.Deleted => WatchModes.Any,
            _ => WatchModes.Data | WatchModes.Persistent | WatchModes.Recursive,
        };
        FireAt(path, fired, fired & (WatchModes.Data | WatchModes.Child));
        if (type == WatchEvent.ChildrenChanged || _recursive == 0)
            return _hit.AsSpan(0, _hits);
        for (var at = path; at.Length > 1; )
        {
            int slash = at.LastIndexOf((byte)'/');
            if (slash < 0)
                break;
            at = slash == 0 ? at[..1] : at[..slash];
            FireAt(at, WatchModes.Recursive, WatchModes.None);
        }
        return _hit.AsSpan(0, _hits);
    }

    private void FireAt(ReadOnlySpan<byte> path, WatchModes fired, WatchModes used)
    {
        int p = FindPath(path, Hash(path));
        if (p < 0)
            return;
        for (int r = _paths[p].Head, next; r >= 0; r = next)
        {
            next = _rows[r].NextOfPath;
            meter.Spend(Work.Visit);
            if ((_rows[r].Modes & fired) == 0)
                continue;
            int owner = _rows[r].Owner;
            if (_owners[owner].Fired != _fire)
            {
                _owners[owner].Fired = _fire;
                if (_hits == _hit.Length)
                    Array.Resize(ref _hit, _hits * 2);
                _hit[_hits++] = owner;
            }
            var taken = used;
            Mutants.Swap(Mutant.PersistentTakenWithOneShot, ref taken, WatchModes.Any);
            if ((_rows[r].Modes & used) != 0)
                Take(r, taken);
        }
    }

    private void Take(int r, WatchModes modes)
    {
        SetModes(r, _rows[r].Modes & ~modes);
        if (_rows[r].Modes != WatchModes.None)
            return;
        meter.Spend(Work.Lookup);
        memory?.AddWatches(-RowBytes);
        ref var row = ref _rows[r];
        for (int i = 0; i < _walks.Count; i++)
            if (_walks[i].Next == r)
                _walks[i].Next = _walks[i].OfPath ? row.NextOfPath : row.NextOfOwner;
        ref var path = ref _paths[row.Path];
        ref var owner = ref _owners[row.Owner];
        if (row.PreviousOfPath >= 0)
            _rows[row.PreviousOfPath].NextOfPath = row.NextOfPath;
        else
            path.Head = row.NextOfPath;
        if (row.NextOfPath >= 0)
            _rows[row.NextOfPath].PreviousOfPath = row.PreviousOfPath;
        else
            path.Tail = row.PreviousOfPath;
        if (row.PreviousOfOwner >= 0)
            _rows[row.PreviousOfOwner].NextOfOwner = row.NextOfOwner;
        else
            owner.Head = row.NextOfOwner;
        if (row.NextOfOwner >= 0)
            _rows[row.NextOfOwner].PreviousOfOwner = row.PreviousOfOwner;
        owner.Count--;
        Count--;
        if (--path.Count == 0)
            RemovePath(row.Path);
        row.NextOfPath = _freeRow;
        _freeRow = r;
    }

    private static bool IsData(WatchModes modes) => (modes & (WatchModes.Data | WatchModes.Persistent | WatchModes.Recursive)) != 0;

    private static bool IsChild(WatchModes modes) => (modes & (WatchModes.Child | WatchModes.Persistent)) != 0;

    private void SetModes(int r, WatchModes modes)
    {
        ref var row = ref _rows[r];
        var before = row.Modes;
        row.Modes = modes;
        if ((modes & WatchModes.Recursive) != (before & WatchModes.Recursive))
            _recursive += (modes & WatchModes.Recursive) != 0 ? 1 : -1;
        if (IsChild(modes) != IsChild(before))
            ChildCount += IsChild(modes) ? 1 : -1;
        if (IsData(modes) == IsData(before))
            return;
        ref int ofPath = ref _paths[row.Path].Data,
            ofOwner = ref _owners[row.Owner].Data;
        if (IsData(modes))
        {
            DataCount++;
            if (ofPath++ == 0)
                DataPaths++;
            if (ofOwner++ == 0)
                DataOwners++;
        }
        else
        {
            DataCount--;
            if (--ofPath == 0)
                DataPaths--;
            if (--ofOwner == 0)
                DataOwners--;
        }
    }

    private int AddRow(int owner, int p)
    {
        meter.Spend(Work.Lookup);
        memory?.AddWatches(RowBytes);
        int r = _freeRow;
        if (r >= 0)
        {
            _freeRow = _rows[r].NextOfPath;
        }
        else
        {
            r = _rowsUsed++;
            _rows.Cover(_rowsUsed);
        }
        ref var path = ref _paths[p];
        ref var own = ref _owners[owner];
        if (own.Count == 0)
            own.Head = -1;
        _rows[r] = new Row
        {
            Owner = owner,
            Path = p,
            NextOfPath = -1,
            PreviousOfPath = path.Tail,
            NextOfOwner = own.Head,
            PreviousOfOwner = -1,
        };
        if (path.Tail >= 0)
            _rows[path.Tail].NextOfPath = r;
        else
            path.Head = r;
        path.Tail = r;
        path.Count++;
        if (own.Head >= 0)
            _rows[own.Head].PreviousOfOwner = r;
        own.Head = r;
        own.Count++;
        Count++;
        return r;
    }

    /// <summary>Finds a row by walking the shorter of the owner's and the path's lists.</summary>
    private int FindRow(int owner, int p)
    {
        if (_owners[owner].Count == 0)
            return -1;
        if (_owners[owner].Count < _paths[p].Count)
        {
            for (int r = _owners[owner].Head; r >= 0; r = _rows[r].NextOfOwner, meter.Spend(Work.Visit))
                if (_rows[r].Path == p)
                    return r;
        }
        else
        {
            for (int r = _paths[p].Head; r >= 0; r = _rows[r].NextOfPath, meter.Spend(Work.Visit))
                if (_rows[r].Owner == owner)
                    return r;
        }
        return -1;
    }

    private int FindPath(ReadOnlySpan<byte> path, ulong hash)
    {
        meter.Spend(Work.Lookup + path.Length);
        int p = FindIn(_buckets, path, hash);
        return p >= 0 || _older is null ? p : FindIn(_older, path, hash);
    }

    private int FindIn(int[] buckets, ReadOnlySpan<byte> path, ulong hash)
    {
        for (int p = buckets[(int)(hash & (ulong)(buckets.Length - 1))] - 1; p >= 0; p = _paths[p].NextInBucket)
            if (_paths[p].Hash == hash && PathAt(p).SequenceEqual(path))
                return p;
        return -1;
    }

    private int AddPath(ReadOnlySpan<byte> path, ulong hash)
    {
        memory?.AddWatches(PathBytes + 2L * path.Length);
        Grow();
        int p = _freePath;
        if (p >= 0)
        {
            _freePath = _paths[p].NextInBucket;
        }
        else
        {
            p = _pathsUsed++;
            _paths.Cover(_pathsUsed);
        }
        _paths[p] = new PathRow
        {
            Hash = hash,
            Handle = _slab.Keep(path),
            Length = path.Length,
            Head = -1,
            Tail = -1,
        };
        Chain(p);
        PathCount++;
        return p;
    }

    private void RemovePath(int p)
    {
        if (!Unchain(_buckets, p))
            Unchain(_older!, p);
        memory?.AddWatches(-PathBytes - 2L * _paths[p].Length);
        _slab.Free(_paths[p].Handle, _paths[p].Length);
        _paths[p].NextInBucket = _freePath;
        _paths[p].Head = -1;
        _freePath = p;
        PathCount--;
    }

    private void Chain(int p)
    {
        ref int bucket = ref _buckets[(int)(_paths[p].Hash & (ulong)(_buckets.Length - 1))];
        _paths[p].NextInBucket = bucket - 1;
        bucket = p + 1;
    }

    private bool Unchain(int[] buckets, int p)
    {
        ref int bucket = ref buckets[(int)(_paths[p].Hash & (ulong)(buckets.Length - 1))];
        int next = _paths[p].NextInBucket;
        if (bucket == p + 1)
        {
            bucket = next + 1;
            return true;
        }
        for (int before = bucket - 1; before >= 0; before = _paths[before].NextInBucket)
        {
            if (_paths[before].NextInBucket != p)
                continue;
            _paths[before].NextInBucket = next;
            return true;
        }
        return false;
    }

    /// <summary>Doubles the buckets at a load factor of 1. Each call moves four older ones, so all move before the next doubling.</summary>
    private void Grow()
    {
        if (_older is null)
        {
            if (PathCount < _buckets.Length)
                return;
            (_older, _moved) = (_buckets, 0);
            _buckets = new int[_older.Length * 2];
        }
        for (int n = 0; n < 4 && _moved < _older.Length; n++, _moved++)
        {
            int p = _older[_moved] - 1;
            _older[_moved] = 0;
            while (p >= 0)
            {
                int next = _paths[p].NextInBucket;
                Chain(p);
                p = next;
            }
        }
        if (_moved == _older.Length)
            _older = null;
    }

    private static ulong Hash(ReadOnlySpan<byte> bytes)
    {
        ulong h = 0x9E3779B97F4A7C15 ^ (ulong)bytes.Length;
        while (bytes.Length >= 8)
        {
            h = Mix(h ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }
        ulong last = 0;
        for (int i = 0; i < bytes.Length; i++)
            last |= (ulong)bytes[i] << (8 * i);
        return Mix(h ^ last);
    }

    private static ulong Mix(ulong x)
    {
        ulong high = Math.BigMul(x, 0xD6E8FEB86659FD93, out ulong low);
        return high ^ low;
    }
}
