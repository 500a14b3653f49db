namespace Quorate.Simulation;

/// <summary>Backups: copies the currently visible contents to another disk of the same machine.</summary>
internal sealed partial class SimDisk
{
    /// <summary>Creates a copy on which all contents are durable.</summary>
    public SimDisk Copy(ulong seed)
    {
        var copy = new SimDisk(seed)
        {
            BootId = BootId,
            _boots = _boots,
            JournalMicros = JournalMicros,
            BackgroundMicros = BackgroundMicros,
        };
        foreach (string directory in _directories.Keys)
            copy._directories.Add(directory, true);
        foreach (string path in _names.Keys)
        {
            byte[] bytes = Peek(path);
            var same = new SimFile();
            same.SetLength(bytes.Length);
            same.Write(0, bytes, 0);
            same.Sync();
            copy._names.Add(path, same);
            copy._durableNames.Add(path, same);
        }
        return copy;
    }
}
