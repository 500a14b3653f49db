namespace Quorate.TestKit;

/// <summary>An empty directory that is removed when it is disposed.</summary>
public sealed class TemporaryDirectory : IDisposable
{
    /// <summary>Gets the full path of the directory.</summary>
    public string Path { get; } = Scratch.NewDirectory();

    /// <summary>Returns the full path of an entry in the directory.</summary>
    public string PathOf(string name) => System.IO.Path.Join(Path, name);

    public void Dispose() => Scratch.Remove(Path);
}
