using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>A watched path, with the ends of its list of watches and their number in each mode.</summary>
internal struct WatchedPath : IHashed
{
    public int Handle,
        Length,
        Head,
        Tail;

    /// <summary>The number of watches that ZooKeeper would keep as data watches.</summary>
    public int Data;
    public int OneShot,
        Child,
        Persistent,
        Recursive;

    public ulong Hash { get; init; }

    public readonly bool Has(WatchModes modes) =>
        (OneShot > 0 && (modes & WatchModes.Data) != 0)
        || (Child > 0 && (modes & WatchModes.Child) != 0)
        || (Persistent > 0 && (modes & WatchModes.Persistent) != 0)
        || (Recursive > 0 && (modes & WatchModes.Recursive) != 0);
}

/// <summary>
/// Numbers the paths of a <see cref="WatchTable"/>, starting at 1. A path need not be valid. Its hash extends that of its parent, so one
/// pass finds all ancestors.
/// </summary>
internal sealed class WatchedPaths
{
    private readonly TurnMeter _meter;
    private readonly PathSlab _slab = new();
    private readonly StructPool<WatchedPath> _paths = new();
    private readonly HashIndex<WatchedPath> _index;
    private readonly Stack<int> _free = new();
    private int _recursive;

    public WatchedPaths(TurnMeter meter) => (_meter, _index) = (meter, new(_paths));

    public int Count => Limit - 1 - _free.Count;

    /// <summary>Gets one more than the highest number.</summary>
    public int Limit => _paths.Limit;

    public ref WatchedPath this[int p] => ref _paths[p];

    public ReadOnlySpan<byte> TextOf(int p) => _slab.At(_paths[p].Handle, _paths[p].Length);

    /// <summary>Returns the number of a path, or 0.</summary>
    public int Find(ReadOnlySpan<byte> path) => Find(path, HashOf(path));

    /// <summary>Pushes the ancestors that are watched recursively, from the root down, and then the path if it has these modes.</summary>
    public void FindWatched(ReadOnlySpan<byte> path, WatchModes modes, Stack<(int Path, WatchModes Modes)> into)
    {
        ulong hash = HashOf(path, _recursive > 0 && (modes & WatchModes.Recursive) != 0 ? into : null);
        Push(Find(path, hash), modes, into);
    }

    public int Add(ReadOnlySpan<byte> path)
    {
        _meter.Spend(Work.Change + path.Length);
        if (!_free.TryPop(out int p))
            p = _paths.Extend();
        _paths[p] = new WatchedPath
        {
            Hash = HashOf(path),
            Handle = _slab.Keep(path),
            Length = path.Length,
        };
        _index.Add(p);
        return p;
    }

    public void Remove(int p)
    {
        _meter.Spend(Work.Change);
        _index.Remove(p);
        _slab.Free(_paths[p].Handle, _paths[p].Length);
        _free.Push(p);
    }

    /// <summary>Counts a watch of a path whose modes have changed.</summary>
    public void CountModes(int p, WatchModes before, WatchModes after)
    {
        ref var path = ref _paths[p];
        path.OneShot += Change(WatchModes.Data);
        path.Child += Change(WatchModes.Child);
        path.Persistent += Change(WatchModes.Persistent);
        path.Recursive += Change(WatchModes.Recursive);
        _recursive += Change(WatchModes.Recursive);

        int Change(WatchModes mode) => ((after & mode) != 0 ? 1 : 0) - ((before & mode) != 0 ? 1 : 0);
    }

    /// <param name="ancestors">Receives the ancestors that are watched recursively, unless it is null.</param>
    private ulong HashOf(ReadOnlySpan<byte> path, Stack<(int Path, WatchModes Modes)>? ancestors = null)
    {
        ulong hash = TreePaths.RootHash;
        for (int end = Math.Min(1, path.Length); end < path.Length; )
        {
            if (ancestors is not null)
                Push(Find(path[..end], hash), WatchModes.Recursive, ancestors);
            int slash = path[(end + 1)..].IndexOf((byte)'/');
            int length = slash < 0 ? path.Length - end : slash + 1;
            _meter.Spend(Work.Visit + length);
            hash = TreePaths.ChildHash(hash, path.Slice(end, length));
            end += length;
        }
        return hash;
    }

    private int Find(ReadOnlySpan<byte> path, ulong hash)
    {
        _meter.Spend(Work.Visit);
        for (int probe = 0; _index.Find(hash, ref probe) is not 0 and var p; )
        {
            _meter.Spend(Work.Visit + (path.Length / 16));
            if (TextOf(p).SequenceEqual(path))
                return p;
        }
        return 0;
    }

    private void Push(int p, WatchModes modes, Stack<(int Path, WatchModes Modes)> into)
    {
        if (p != 0 && _paths[p].Has(modes))
            into.Push((p, modes));
    }
}
