using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Interns access control lists by number, with reference counts held by rows and pending changes. An unreferenced list is freed and its
/// number is reused, so a number is valid only while it is held. Numbers are local to a replica; replicas compare hashes.
/// </summary>
internal sealed class AccessLists
{
    /// <summary>The list that grants world:anyone all permissions. It is never freed.</summary>
    public const int Open = 1;

    /// <summary>The list of the config node, which lets world:anyone read. It is never freed.</summary>
    public const int ReadOnly = 2;

    private const ulong HashSeed = 0xAC1;
    private const int MaxLists = 1 << 26;
    private ListTable _lists = new();
    private int[] _buckets = new int[8];
    private int _limit;
    private int _free;
    private int _next; // every lower number is in use or in the free list

    public AccessLists() => Clear();

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>One more than the highest number in use.</summary>
    public int Limit => _limit;

    /// <summary>Lists the numbers that are in use, in ascending order.</summary>
    public int[] Numbers() => _lists.Numbers();

    public bool IsLive(int list) => _lists.Contains(list);

    public byte[] BytesOf(int list) => _lists[list].Bytes!;

    public ulong HashOf(int list) => _lists[list].Hash;

    public ref readonly AccessList this[int list] => ref _lists[list].Entries;

    public void Hold(int list) => _lists[list].Holders++;

    public void Release(int list)
    {
        if (--_lists[list].Holders == 0)
            Remove(list);
    }

    /// <summary>Returns the number of a list, and adds a reference to it.</summary>
    public int Intern(ReadOnlySpan<byte> bytes)
    {
        ulong hash = Hash64.Of(bytes, HashSeed);
        for (int i = _buckets[(int)hash & _buckets.Length - 1]; i != 0; i = _lists[i].Next)
        {
            if (_lists[i].Hash != hash || !bytes.SequenceEqual(_lists[i].Bytes))
                continue;
            _lists[i].Holders++;
            return i;
        }
        int list = _free;
        if (list != 0)
            _free = _lists[list].Next;
        else
        {
            while (IsLive(_next))
                _next++;
            list = _next++;
        }
        Enter(list, bytes.ToArray(), hash);
        _lists[list].Holders = 1;
        return list;
    }

    public void Clear()
    {
        _lists = new();
        _buckets = new int[8];
        _limit = _next = 1;
        _free = Count = 0;
        Bytes = 0;
        Intern(Canonical(TreePerms.All));
        Intern(Canonical(TreePerms.Read));
    }

    /// <summary>Restores a list under its number from the snapshot, without references.</summary>
    public bool Restore(int list, ReadOnlySpan<byte> bytes)
    {
        if (list <= ReadOnly)
            return IsLive(list) && bytes.SequenceEqual(_lists[list].Bytes);
        if (list >= MaxLists || IsLive(list))
            return false;
        Enter(list, bytes.ToArray(), Hash64.Of(bytes, HashSeed));
        return true;
    }

    /// <summary>Ends a restore by freeing unreferenced lists.</summary>
    public void EndRestore()
    {
        foreach (int list in _lists.Numbers())
            if (_lists[list].Holders == 0)
                Remove(list);
    }

    private void Enter(int list, byte[] bytes, ulong hash)
    {
        if (Count + 1 >= _buckets.Length)
            Grow();
        _limit = Math.Max(_limit, list + 1);
        int bucket = (int)hash & _buckets.Length - 1;
        _lists[list] = new List
        {
            Entries = new AccessList(bytes),
            Hash = hash,
            Next = _buckets[bucket],
        };
        _buckets[bucket] = list;
        Count++;
        Bytes += bytes.Length;
    }

    private void Remove(int list)
    {
        ref int link = ref _buckets[(int)_lists[list].Hash & _buckets.Length - 1];
        while (link != list)
            link = ref _lists[link].Next;
        link = _lists[list].Next;
        Bytes -= _lists[list].Bytes!.Length;
        Count--;
        _lists[list] = new List { Next = _free };
        if (list < _next)
            _free = list;
    }

    private void Grow()
    {
        _buckets = new int[_buckets.Length * 2];
        _lists.Grow(_buckets.Length);
        foreach (int i in _lists.Numbers())
        {
            int bucket = (int)_lists[i].Hash & _buckets.Length - 1;
            _lists[i].Next = _buckets[bucket];
            _buckets[bucket] = i;
        }
    }

    private static byte[] Canonical(int perms)
    {
        var w = new ByteWriter(32);
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, perms, "world"u8, "anyone"u8);
        return w.Written.ToArray();
    }

    /// <summary>
    /// Stores lists by number. The array grows with the number of lists, so a high number from a snapshot is kept in a dictionary.
    /// </summary>
    private sealed class ListTable
    {
        private readonly SortedDictionary<int, StrongBox<List>> _high = [];
        private List[] _low = new List[8];

        public ref List this[int list] => ref (uint)list < (uint)_low.Length ? ref _low[list] : ref High(list).Value;

        public bool Contains(int list) => ((uint)list < (uint)_low.Length || _high.ContainsKey(list)) && this[list].Bytes is not null;

        public int[] Numbers()
        {
            var numbers = new List<int>();
            for (int list = 0; list < _low.Length; list++)
                if (_low[list].Bytes is not null)
                    numbers.Add(list);
            return [.. numbers, .. _high.Keys.Where(Contains)];
        }

        public void Grow(int length)
        {
            Array.Resize(ref _low, length);
            foreach (var (list, box) in _high.TakeWhile(high => high.Key < length).ToArray())
            {
                _low[list] = box.Value;
                _high.Remove(list);
            }
        }

        private StrongBox<List> High(int list) => _high.TryGetValue(list, out var box) ? box : _high[list] = new();
    }

    private struct List
    {
        public AccessList Entries;
        public ulong Hash;
        public int Holders;

        /// <summary>The next list in the bucket, or the next free number.</summary>
        public int Next;

        public readonly byte[]? Bytes => Entries.Bytes;
    }
}
