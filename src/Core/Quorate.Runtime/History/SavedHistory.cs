namespace Quorate.Runtime.History;

/// <summary>What a replica saves for its next process (history.md §2.3).</summary>
/// <param name="Directory">The directory id of the replica.</param>
/// <param name="Conflicts">The peers with another history, and the index of each conflict.</param>
/// <param name="SupersededBy">See <see cref="SuccessionCheck.SupersededBy"/>.</param>
internal sealed record SavedHistory(
    ulong Directory,
    ulong AcceptedLosses,
    LogHistory History,
    (ReplicaId Id, ulong Directory, long Index)[] Conflicts,
    long SupersededBy
)
{
    private const int ConflictBytes = 17;

    public byte[] Encode()
    {
        var w = new ByteWriter(512);
        w.UInt64(Directory);
        w.UInt64(AcceptedLosses);
        History.Write(w);
        w.Int32(Conflicts.Length);
        foreach (var (id, directory, index) in Conflicts)
        {
            w.Byte(id.Value);
            w.UInt64(directory);
            w.Int64(index);
        }
        w.Int64(SupersededBy);
        return w.Written.ToArray();
    }

    /// <summary>Decodes a record, or returns <see langword="null"/> if it is empty or belongs to another directory.</summary>
    public static SavedHistory? Decode(ReadOnlySpan<byte> bytes, ulong directory)
    {
        var r = new ByteReader(bytes);
        bool isOwn = r.UInt64() == directory;
        ulong acceptedLosses = r.UInt64();
        if (!isOwn || LogHistory.Read(ref r) is not { } history)
            return null;
        var conflicts = new (ReplicaId, ulong, long)[r.Count(ConflictBytes)];
        for (int i = 0; i < conflicts.Length; i++)
            conflicts[i] = (new ReplicaId(r.Byte()), r.UInt64(), r.Int64());
        return new SavedHistory(directory, acceptedLosses, history, conflicts, r.Int64());
    }

    /// <summary>Determines whether two stopped replicas have recorded a conflict, or would find one if they met.</summary>
    /// <param name="other">The record of the other replica.</param>
    /// <param name="mayRollBack">Whether the protocol may replace applied entries (history.md §5).</param>
    public bool ConflictsWith(SavedHistory other, bool mayRollBack)
    {
        bool isComparable = AcceptedLosses == other.AcceptedLosses && (!mayRollBack || History.Term == other.History.Term);
        return Names(other) || other.Names(this) || (isComparable && History.CompareWith(other.History).ConflictAt > 0);
    }

    private bool Names(SavedHistory other) => Array.Exists(Conflicts, conflict => conflict.Directory == other.Directory);
}
