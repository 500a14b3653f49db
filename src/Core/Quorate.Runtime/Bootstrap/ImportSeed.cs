using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// The file that holds converted ZooKeeper data until the cluster has formed (import.md §2). It has its final name only when it is complete
/// and durable. All calls block.
/// <code>
/// first record: UInt64 digest of the state machine; Int64 rows; the session table
/// other records: the snapshot slices of the state machine
/// </code>
/// </summary>
internal sealed class ImportSeed(IDisk disk, string dataDirectory, ulong digest)
{
    private const string Suffix = ".seed";

    public string FilePath { get; } = Path.Join(FolderIn(dataDirectory), $"{digest:x16}{Suffix}");

    public string PartPath => FilePath + StorePaths.Part;

    public static string FolderIn(string dataDirectory) => Path.Join(dataDirectory, "import");

    /// <summary>Writes a seed and returns its digest.</summary>
    /// <param name="writeSlice">Appends the next slice of the state machine, and returns true if it was the last.</param>
    public static ulong Write(
        IDisk disk,
        string dataDirectory,
        SessionTable sessions,
        (ulong Digest, long Rows) machine,
        Func<ByteWriter, bool> writeSlice
    )
    {
        ulong digest = unchecked(sessions.Digest + machine.Digest);
        var seed = new ImportSeed(disk, dataDirectory, digest);
        var record = new ByteWriter();
        seed.BeginPart();
        using (var file = new SeedFile(disk, seed.PartPath, create: true))
        {
            record.UInt64(machine.Digest);
            record.Int64(machine.Rows);
            sessions.WriteTo(record);
            file.Append(record.Written);
            for (bool isLast = false; !isLast; file.Append(record.Written))
            {
                record.Clear();
                record.Byte(StateSnapshots.MachineSlice);
                isLast = writeSlice(record);
            }
            file.Finish();
        }
        seed.Publish();
        return digest;
    }

    /// <summary>Reads the first record.</summary>
    public static (ulong MachineDigest, long Rows, SessionTable Sessions) ReadHeader(SeedFile file)
    {
        var r = new ByteReader(file.Read());
        var machineDigest = r.UInt64();
        var rows = r.Int64();
        var sessions = new SessionTable();
        return r.Ok && sessions.ReadFrom(r.Bytes(r.Remaining)) ? (machineDigest, rows, sessions) : throw file.Damaged();
    }

    /// <summary>Deletes all complete and incomplete seeds, except the complete one of the specified state.</summary>
    public static void DeleteAll(IDisk disk, string dataDirectory, ImportedState? except = null)
    {
        string? kept = except is null ? null : new ImportSeed(disk, dataDirectory, except.Digest).FilePath;
        foreach (string name in disk.List(FolderIn(dataDirectory)))
        {
            string path = Path.Join(FolderIn(dataDirectory), name);
            if (name.Contains(Suffix, StringComparison.Ordinal) && path != kept)
                disk.Delete(path);
        }
    }

    /// <summary>Prepares the creation of <see cref="PartPath"/>.</summary>
    public void BeginPart()
    {
        disk.CreateDirectory(FolderIn(dataDirectory));
        disk.SyncDirectory(dataDirectory);
        if (disk.Exists(PartPath))
            disk.Delete(PartPath);
    }

    /// <summary>Makes <see cref="PartPath"/> durable under its final name.</summary>
    public void Publish()
    {
        using (var file = disk.Open(PartPath, create: false))
            file.Sync();
        disk.Rename(PartPath, FilePath);
        disk.SyncDirectory(FolderIn(dataDirectory));
    }
}
