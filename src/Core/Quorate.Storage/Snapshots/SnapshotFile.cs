namespace Quorate.Storage;

/// <summary>A complete snapshot file under its final name.</summary>
internal sealed class SnapshotFile(
    long token,
    int partition,
    SnapshotIdentity identity,
    string path,
    bool installed,
    IDiskFile file,
    long bytes
)
{
    public long Token { get; } = token;
    public int Partition { get; } = partition;
    public SnapshotIdentity Identity { get; } = identity;
    public string Path { get; } = path;
    public bool Installed { get; } = installed;
    public IDiskFile File { get; } = file;

    public long Bytes { get; } = bytes;

    /// <summary>Gets the configuration in effect at its position.</summary>
    public ConfigurationAt? Configuration { get; init; }

    /// <summary>Gets the size that the host had estimated for the state, or null if the file was received or recovered.</summary>
    public long? StateBytes { get; init; }

    /// <inheritdoc cref="SnapshotWriter.Trailer"/>
    public byte[]? Trailer { get; init; }

    /// <summary>Gets or sets the number of streams and restores that are reading it.</summary>
    public int Pins { get; set; }

    /// <summary>Gets or sets whether it was replaced. When its last pin is released, it is deleted or becomes the reserve.</summary>
    public bool Retired { get; set; }

    public BodyHandle Handle => new(Identity, Token, Bytes);
}

/// <summary>The result of verifying a snapshot file with reads that bypass the page cache.</summary>
internal readonly record struct SnapshotCheck(bool IsIntact, long BadOffset, long Bytes, ConfigurationAt? Configuration)
{
    /// <inheritdoc cref="SnapshotWriter.Trailer"/>
    public byte[]? Trailer { get; init; }

    /// <summary>Reads every block past the page cache, in order, up to the last one (storage.md §4.3, §4.5).</summary>
    public static SnapshotCheck Of(IDiskFile file, int partition, in SnapshotIdentity identity, IDisk? throttling = null)
    {
        long length = file.Length & -Limits.BlockBytes,
            at = 0;
        var block = new byte[Math.Min(SnapshotFormat.BlockBytes, length)];
        ConfigurationAt? configuration = null;
        for (long number = 0; at < length; number++)
        {
            int want = (int)Math.Min(block.Length, length - at);
            if (!TryReadPaced(file, at, block.AsSpan(0, want), throttling))
                return new(false, at, 0, null);
            if (!SnapshotFormat.TryOpen(block.AsSpan(0, want), partition, identity, number, out int content, out int bytes, out bool last))
                return new(false, at, 0, null);
            if (number == 0)
                configuration = FirstAppend(block.AsSpan(SnapshotFormat.HeadBytes, content));
            at += bytes;
            if (!last)
                continue;
            var counts = SnapshotFormat.ReadCounts(block.AsSpan(SnapshotFormat.HeadBytes, content));
            bool whole = content == SnapshotFormat.LastContentBytes && counts.Blocks == number && counts.Digest == identity.Digest;
            return new(whole, whole ? 0 : at - bytes, at, configuration) { Trailer = SnapshotFormat.ReadTrailer(block.AsSpan(0, bytes)) };
        }
        return new(false, at, 0, null);
    }

    /// <summary>Reads with larger pieces and shorter pauses than a write has, because reading costs less.</summary>
    private static bool TryReadPaced(IDiskFile file, long at, Span<byte> into, IDisk? throttling)
    {
        while (!into.IsEmpty)
        {
            int length = throttling is null ? into.Length : (int)Math.Min(into.Length, 2L * throttling.MaxPieceBytes);
            if (!TryRead(file, at, into[..length]))
                return false;
            throttling?.Throttle(length / 4);
            at += length;
            into = into[length..];
        }
        return true;
    }

    private static bool TryRead(IDiskFile file, long at, Span<byte> into)
    {
        try
        {
            return file.ReadPastCache(at, into) == into.Length;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Broken)
        {
            return false;
        }
    }

    private static ConfigurationAt? FirstAppend(ReadOnlySpan<byte> content)
    {
        var r = new ByteReader(content);
        return SnapshotFormat.DecodeConfiguration(r.Sized());
    }
}
