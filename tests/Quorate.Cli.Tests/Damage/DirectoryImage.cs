namespace Quorate.Cli.Tests.Damage;

/// <summary>The contents of a data directory, without the zeros at the ends of its files, so that a copy costs little.</summary>
internal sealed class DirectoryImage(string data)
{
    public sealed record StoredFile(string Name, byte[] Head, long Length);

    public string[] Folders { get; } =
    [.. Directory.GetDirectories(data, "*", SearchOption.AllDirectories).Select(path => Path.GetRelativePath(data, path)).Order()];

    public StoredFile[] Files { get; } =
    [.. Directory.GetFiles(data, "*", SearchOption.AllDirectories).Order().Select(path => Read(data, path))];

    public void WriteTo(string target)
    {
        Directory.CreateDirectory(target);
        foreach (string folder in Folders)
            Directory.CreateDirectory(Path.Join(target, folder));
        foreach (var stored in Files)
        {
            using var file = File.Create(Path.Join(target, stored.Name));
            file.Write(stored.Head);
            file.SetLength(stored.Length);
        }
    }

    private static StoredFile Read(string data, string path)
    {
        byte[] bytes = File.ReadAllBytes(path);
        return new(Path.GetRelativePath(data, path), bytes[..(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1)], bytes.Length);
    }
}
