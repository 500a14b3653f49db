namespace Quorate.Cli.Tests.Damage;

internal enum DamageKind
{
    Delete,
    FlipBit,
    Truncate,
    Empty,
}

/// <summary>One fault in one file or folder of a data directory.</summary>
/// <param name="Name">The path relative to the data directory.</param>
internal sealed record FileDamage(string Name, DamageKind Kind, int Offset = 0)
{
    /// <summary>Lists the deletion of each folder and file, and other damage at seeded offsets in the part of each file that has data.</summary>
    /// <param name="everyKind">Whether each file gets every other kind of damage, instead of a random one.</param>
    public static IEnumerable<FileDamage> Draw(DirectoryImage image, int seed, bool everyKind)
    {
        var random = new Random(seed);
        DamageKind[] kinds = [DamageKind.FlipBit, DamageKind.Truncate, DamageKind.Empty];
        foreach (string folder in image.Folders)
            yield return new(folder, DamageKind.Delete);
        foreach (var file in image.Files)
        {
            yield return new(file.Name, DamageKind.Delete);
            if (file.Length == 0)
                continue;
            foreach (var kind in everyKind ? kinds : random.GetItems(kinds, 1))
                yield return new(file.Name, kind, kind == DamageKind.Empty ? 0 : DrawOffset(file.Head, random));
        }
    }

    public void Apply(string data)
    {
        string path = Path.Join(data, Name);
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
        else if (Kind == DamageKind.Delete)
            File.Delete(path);
        else
            Change(path);
    }

    /// <summary>Determines whether a message names the file. A member may know only the folder of a file that is gone.</summary>
    public bool IsNamedIn(string message, string data) =>
        Path.Join(data, Name) is var path && message.Contains(Kind == DamageKind.Delete ? Path.GetDirectoryName(path)! : path);

    public override string ToString() => $"{Kind} {Name} at {Offset}";

    /// <summary>Skips the padding, of which segments mostly consist.</summary>
    private static int DrawOffset(byte[] bytes, Random random) =>
        Enumerable.Range(0, bytes.Length).Where(at => bytes[at] != 0).ToArray() is { Length: > 0 } used ? random.GetItems(used, 1)[0] : 0;

    private void Change(string path)
    {
        using var file = File.Open(path, FileMode.Open);
        if (Kind != DamageKind.FlipBit)
        {
            file.SetLength(Offset);
            return;
        }
        file.Position = Offset;
        int old = file.ReadByte();
        file.Position = Offset;
        file.WriteByte((byte)(old ^ (1 << (Offset % 8))));
    }
}
