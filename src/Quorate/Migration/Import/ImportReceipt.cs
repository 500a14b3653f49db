using System.Text;
using Quorate.Migration.Files;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;

namespace Quorate.Migration.Import;

/// <summary>Records which ZooKeeper files a member has imported, so that later starts detect changes to them (import.md §5).</summary>
/// <param name="Signature">The result of <see cref="SignatureOf"/> at the time of the import.</param>
internal sealed record ImportReceipt(string DataDir, string DataLogDir, ulong Signature, ImportedState State)
{
    /// <summary>Hashes the names and modification times of ZooKeeper's snapshots and logs, without opening them.</summary>
    /// <remarks>A running ZooKeeper writes no file with a suffix, and the receipts of release 0.2.0 do not cover such files.</remarks>
    public static ulong SignatureOf(string dataDir, string dataLogDir)
    {
        var print = new Fingerprint();
        foreach (var file in new ZooKeeperDirectory(dataDir, dataLogDir).AllFiles().Where(static file => !file.HasSuffix))
        {
            print.Add(Encoding.UTF8.GetBytes(file.Path));
            print.Add(file.Modified.Ticks);
        }
        return print.Value;
    }

    /// <summary>Returns the receipt in a data directory, or null if there is none.</summary>
    public static ImportReceipt? Load(IDisk disk, string dataDirectory)
    {
        string path = PathIn(dataDirectory);
        if (!disk.Exists(path))
            return null;
        using var file = new SeedFile(disk, path, create: false);
        try
        {
            var r = new ByteReader(file.Read());
            var receipt = new ImportReceipt(r.Text(), r.Text(), r.UInt64(), ImportedState.Read(ref r));
            return r.Ok ? receipt : throw file.Damaged();
        }
        catch (StorageRefusal)
        {
            throw new StorageRefusal($"{path} is damaged. If ZooKeeper has not run since the import, delete that file");
        }
    }

    public void Save(IDisk disk, string dataDirectory)
    {
        var record = new ByteWriter();
        record.Text(DataDir);
        record.Text(DataLogDir);
        record.UInt64(Signature);
        State.Write(record);
        string path = PathIn(dataDirectory);
        string part = path + StorePaths.Part;
        disk.CreateDirectory(ImportSeed.FolderIn(dataDirectory));
        disk.SyncDirectory(dataDirectory);
        using (var file = new SeedFile(disk, part, create: true))
            file.Append(record.Written);
        using (var file = disk.Open(part, create: false))
            file.Sync();
        disk.Rename(part, path);
        disk.SyncDirectory(ImportSeed.FolderIn(dataDirectory));
    }

    private static string PathIn(string dataDirectory) => Path.Join(ImportSeed.FolderIn(dataDirectory), "receipt");
}
