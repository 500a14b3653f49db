namespace Quorate.Primitives.Tree;

/// <summary>
/// Interns access control lists by number, with reference counts held by rows and pending changes. An unreferenced list is freed and its
/// number is reused, so a number is valid only while it is held. Numbers are local to a replica; replicas compare hashes.
/// </summary>
internal sealed class AccessLists : IEncodedRows
{
    /// <summary>The list that grants world:anyone all permissions. It is never freed.</summary>
    public const int Open = 1;

    /// <summary>The list of the config node, which lets world:anyone read. It is never freed.</summary>
    public const int ReadOnly = 2;

    /// <summary>The bytes that precede a list in a snapshot: its number and its length.</summary>
    public const int HeaderBytes = 8;

    private const ulong HashSeed = 0xAC1;
    private const int ChunkLists = 256;

    private readonly StructPool<Slot> _slots = new();
    private readonly HashIndex<Slot> _index;
    private readonly List<AccessList[]> _chunks = [];
    private readonly List<FrozenRows> _frozen = [];
    private int _free;

    public AccessLists()
    {
        _index = new HashIndex<Slot>(_slots);
        Clear();
    }

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Gets the size of all lists in a snapshot.</summary>
    public long EncodedBytes => Bytes + (long)HeaderBytes * Count;

    public bool IsInUse(int row) => _slots.IsCovered(row) && _slots[row].Holders > 0;

    public byte[] BytesOf(int list) => ListAt(list).Bytes;

    public ulong HashOf(int list) => _slots[list].Hash;

    public ref readonly AccessList this[int list] => ref ListAt(list);

    public void Hold(int list) => _slots[list].Holders++;

    public void Release(int list)
    {
        if (--_slots[list].Holders == 0)
            Remove(list);
    }

    /// <summary>Returns the number of a list, and adds a reference to it.</summary>
    public int Intern(ReadOnlySpan<byte> bytes)
    {
        ulong hash = Hash64.Of(bytes, HashSeed);
        int probe = 0;
        while (_index.Find(hash, ref probe) is not 0 and var list)
        {
            if (!bytes.SequenceEqual(BytesOf(list)))
                continue;
            Hold(list);
            return list;
        }
        return Add(bytes.ToArray(), hash);
    }

    public void Clear()
    {
        while (_frozen.Count > 0)
            _frozen[^1].Abandon();
        _slots.Clear();
        _index.Clear();
        _chunks.Clear();
        _free = Count = 0;
        Bytes = 0;
        Intern(Canonical(TreePerms.All));
        Intern(Canonical(TreePerms.Read));
    }

    /// <summary>Returns a view of the lists as they are now.</summary>
    public FrozenRows Freeze() => new(this, _slots.Limit, _frozen);

    public void Encode(int row, ByteWriter into)
    {
        into.Int32(row);
        into.Sized(BytesOf(row));
    }

    private ref AccessList ListAt(int list) => ref _chunks[list / ChunkLists][list % ChunkLists];

    private int Add(byte[] bytes, ulong hash)
    {
        int list = _free != 0 ? _free : _slots.Extend();
        _free = _slots[list].NextFree;
        if (list / ChunkLists == _chunks.Count)
            _chunks.Add(new AccessList[ChunkLists]);
        foreach (var view in _frozen)
            view.OnCreated(list);
        _slots[list] = new Slot { Hash = hash, Holders = 1 };
        ListAt(list) = new AccessList(bytes);
        _index.Add(list);
        Count++;
        Bytes += bytes.Length;
        return list;
    }

    private void Remove(int list)
    {
        foreach (var view in _frozen)
            view.BeforeChange(list);
        _index.Remove(list);
        Count--;
        Bytes -= BytesOf(list).Length;
        ListAt(list) = default;
        _slots[list] = new Slot { NextFree = _free };
        _free = list;
    }

    private static byte[] Canonical(int perms)
    {
        var w = new ByteWriter(32);
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, perms, "world"u8, "anyone"u8);
        return w.Written.ToArray();
    }

    private struct Slot : IHashed
    {
        public ulong Hash { get; init; }
        public int Holders;
        public int NextFree;
    }
}
