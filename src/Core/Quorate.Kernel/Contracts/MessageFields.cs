namespace Quorate.Kernel;

/// <summary>Encodes the fields that the messages of all protocols share. The read methods return null for malformed input.</summary>
internal static class MessageFields
{
    /// <summary>Writes an offered snapshot and the configuration in effect at its position. The body is streamed separately.</summary>
    public static void WriteSnapshot(this ByteWriter into, in SnapshotIdentity snapshot, ConfigurationAt configuration)
    {
        into.Int64(snapshot.Index);
        into.UInt64(snapshot.Term);
        into.UInt64(snapshot.Digest);
        into.Int64(configuration.Index);
        into.Sized(configuration.Configuration.Encode());
    }

    public static (SnapshotIdentity Snapshot, ConfigurationAt Configuration)? ReadSnapshot(ref ByteReader from)
    {
        var snapshot = new SnapshotIdentity(from.Int64(), from.UInt64(), from.UInt64());
        long index = from.Int64();
        var bytes = from.Sized();
        if (
            from.Failed
            || snapshot.Index <= 0
            || index < 0
            || index > snapshot.Index
            || ClusterConfiguration.Decode(bytes) is not { } configuration
        )
            return null;
        return (snapshot, new ConfigurationAt(index, configuration));
    }

    /// <summary>Writes the damaged entries that a replica asks its peers about, ordered by index (storage.md §2.4).</summary>
    public static void WriteDamaged(this ByteWriter into, DamagedEntry[] entries)
    {
        into.Int32(entries.Length);
        foreach (var e in entries)
        {
            into.UInt64(e.Term);
            into.Int64(e.Index);
        }
    }

    public static DamagedEntry[]? ReadDamaged(ref ByteReader from)
    {
        var entries = new DamagedEntry[from.Count(16)];
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = new DamagedEntry(from.UInt64(), from.Int64());
            if (from.Failed || entries[i].Index <= 0 || (i > 0 && entries[i].Index <= entries[i - 1].Index))
                return null;
        }
        return from.Failed || entries.Length is 0 or > Limits.MaxLossEntries ? null : entries;
    }
}
