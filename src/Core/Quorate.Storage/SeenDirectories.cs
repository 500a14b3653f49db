namespace Quorate.Storage;

/// <summary>
/// The last known progress of the other members' directories. It is stored in the unused part of the identity's slots, which the first
/// release zeroes and ignores. It is saved in the background, so that a slow disk delays neither member.
/// </summary>
internal sealed class SeenDirectories
{
    /// <summary>The number of entries. It exceeds the number of members, so that removed ones do not displace one that is down.</summary>
    private const int MaxEntries = Limits.MaxMembers + 32;

    private readonly List<SeenDirectory> _seen = [];

    /// <summary>Gets the number of changes.</summary>
    public long Version { get; private set; }

    /// <summary>Gets the latest version that is durable.</summary>
    public long Saved { get; internal set; }

    public bool IsEmpty => _seen.Count == 0;

    public SeenDirectory? Of(ReplicaId member)
    {
        foreach (var s in _seen)
            if (s.Member == member)
                return s;
        return null;
    }

    /// <summary>Replaces the entry of a member, and schedules a write.</summary>
    public void Set(in SeenDirectory seen)
    {
        var member = seen.Member;
        _seen.RemoveAll(s => s.Member == member);
        if (_seen.Count == MaxEntries)
            _seen.RemoveAt(0);
        _seen.Add(seen);
        Version++;
    }

    /// <summary>Writes the most recently updated entries, up to <paramref name="max"/>.</summary>
    internal void Write(ByteWriter w, int max)
    {
        w.Int32(Math.Min(_seen.Count, max));
        foreach (var s in _seen.TakeLast(max))
            s.Write(w);
    }

    internal void Read(ref ByteReader r)
    {
        _seen.Clear();
        for (int left = r.Count(SeenDirectory.Bytes); left > 0; left--)
            _seen.Add(SeenDirectory.Read(ref r));
    }
}

/// <summary>Writes both slots of the identity, one after the other, outside the event loop (storage.md §6.1).</summary>
internal sealed class SaveIdentityWork(string path, byte[] slot, long version) : DiskWork
{
    public long Version { get; } = version;

    public override void Run(IDisk disk)
    {
        using var file = disk.Open(path, create: false);
        for (int i = 0; i < 2; i++)
        {
            file.Write((long)i * slot.Length, slot);
            file.Sync();
        }
    }
}
