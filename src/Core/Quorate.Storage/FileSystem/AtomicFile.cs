namespace Quorate.Storage.FileSystem;

/// <summary>
/// Writes a file that only its owner can read, and that has its final name only when it is complete and durable. Disposing it before
/// <see cref="Commit"/> deletes what was written. Failures are <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </summary>
internal sealed class AtomicFile : IDisposable
{
    /// <summary>Ends the name of an incomplete file, which a killed process leaves behind.</summary>
    public const string TemporarySuffix = ".partial";

    private readonly string _path,
        _temporary;

    /// <param name="writeThrough">Whether to flush each write, so that no large flush stalls a journal on the same disk.</param>
    public AtomicFile(string path, bool writeThrough = false)
    {
        _path = Path.GetFullPath(path);
        if (Directory.Exists(_path))
            throw new IOException($"{_path} is a directory");
        _temporary = $"{_path}.{Guid.NewGuid():N}{TemporarySuffix}";
        // Without a buffer, closing the stream cannot fail on a full disk.
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
        };
        if (writeThrough)
            options.Options = FileOptions.WriteThrough;
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Stream = new FileStream(_temporary, options);
    }

    public FileStream Stream { get; }

    /// <summary>Writes a small file in one step.</summary>
    /// <inheritdoc cref="Commit"/>
    public static void Write(string path, ReadOnlySpan<byte> bytes, bool overwrite = true)
    {
        using var file = new AtomicFile(path);
        file.Stream.Write(bytes);
        file.Commit(overwrite);
    }

    /// <summary>Syncs the file and gives it its final name.</summary>
    /// <param name="overwrite">Whether to replace an existing file instead of failing.</param>
    public void Commit(bool overwrite = true)
    {
        DurableSync.File(Stream);
        Stream.Dispose();
        FileNames.Move(_temporary, _path, overwrite);
        try
        {
            DurableSync.Directory(Path.GetDirectoryName(_path)!);
        }
        catch (DiskException failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    public void Dispose()
    {
        Stream.Dispose();
        if (File.Exists(_temporary))
            File.Delete(_temporary);
    }
}
