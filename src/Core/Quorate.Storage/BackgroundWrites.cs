namespace Quorate.Storage;

/// <summary>Writes snapshots and new segments at the pace that the disk sets (storage.md §4.2).</summary>
internal static class BackgroundWrites
{
    /// <summary>Writes the bytes in pieces, and flushes each piece if the disk asks for that.</summary>
    /// <param name="mustSync">Whether the last piece is synced in any case.</param>
    public static void WritePaced(this IDisk disk, IDiskFile file, long offset, ReadOnlySpan<byte> bytes, bool mustSync = false)
    {
        while (!bytes.IsEmpty)
        {
            int length = Math.Min(bytes.Length, disk.MaxPieceBytes);
            file.Write(offset, bytes[..length]);
            bytes = bytes[length..];
            bool isBusy = disk.Throttle(length);
            if (bytes.IsEmpty && (isBusy || mustSync))
                file.Sync();
            else if (isBusy)
                file.WriteBack(offset, length);
            offset += length;
        }
    }
}
