namespace Quorate.Storage;

/// <summary>One start of a data directory: how many starts there have been including this one, and the nonce of the process.</summary>
internal readonly record struct DirectoryStart(ulong Count, ulong ProcessNonce);

/// <summary>
/// The latest starts of a data directory, oldest first. Two different processes with the same count prove that a copy of the directory was
/// started (storage.md §6.5). Like <see cref="SeenDirectories"/>, the list is stored where older releases write zeros.
/// </summary>
internal static class RecentStarts
{
    public const int MaxCount = 24,
        BytesEach = 16;

    public static DirectoryStart[] Append(DirectoryStart[] starts, DirectoryStart start) => [.. starts.TakeLast(MaxCount - 1), start];

    public static void Write(ByteWriter w, ReadOnlySpan<DirectoryStart> starts)
    {
        w.Int32(starts.Length);
        foreach (var start in starts)
        {
            w.UInt64(start.Count);
            w.UInt64(start.ProcessNonce);
        }
    }

    public static DirectoryStart[] Read(ref ByteReader r)
    {
        var starts = new DirectoryStart[r.Count(BytesEach)];
        for (int i = 0; i < starts.Length; i++)
            starts[i] = new DirectoryStart(r.UInt64(), r.UInt64());
        return starts;
    }
}
