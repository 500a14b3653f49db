namespace Quorate.Storage;

/// <summary>Replaces a small file in <paramref name="folder"/> atomically and durably.</summary>
internal class ReplaceFileWork(string folder, string path, byte[] bytes) : DiskWork
{
    public override void Run(IDisk disk)
    {
        string part = path + StorePaths.Part;
        using (var file = disk.Open(part, create: true))
        {
            file.Truncate(0);
            file.Write(0, bytes);
            file.Sync();
        }
        disk.Rename(part, path);
        disk.SyncDirectory(folder);
    }
}
