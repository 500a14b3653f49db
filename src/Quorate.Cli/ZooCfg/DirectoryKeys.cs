using Quorate.Commands;

namespace Quorate.Cli.ZooCfg;

/// <summary>Applies <c>dataDir</c> and <c>dataLogDir</c>, and chooses Quorate's data directory.</summary>
internal static class DirectoryKeys
{
    private const string Subdirectory = "quorate";

    public static void Apply(ZooConfiguration zoo)
    {
        var compatibility = zoo.Options.Compatibility;
        if (zoo["dataDir"] is not { } data)
        {
            zoo.Refuse($"{zoo.Origin}: dataDir is not set; add the directory that contains ZooKeeper's version-2");
            return;
        }
        compatibility.DataDir = DirectoryOf(data);
        compatibility.DataLogDir = zoo["dataLogDir"] is { } log ? DirectoryOf(log) : compatibility.DataDir;
        zoo.Options.Data = Path.Join(compatibility.DataLogDir, Subdirectory);
    }

    /// <summary>Keeps the directory below dataDir if it is in use, so that adding dataLogDir never starts an empty member.</summary>
    public static void Conclude(ZooConfiguration zoo, SettingsReader higher)
    {
        var options = zoo.Options;
        string earlier = Path.Join(options.Compatibility.DataDir, Subdirectory);
        if (higher.IsGiven("data") || zoo["dataLogDir"] is not { } log || earlier == options.Data || !IsInUse(earlier))
            return;
        if (!IsInUse(options.Data))
        {
            log.Warn($"the data stays in {earlier}; to use this directory, stop the member and move that one to {options.Data}");
            options.Data = earlier;
        }
        else if (Resolve(earlier) != Resolve(options.Data))
            log.Refuse($"both {earlier} and {options.Data} contain data; choose one with --data, or move the other away");
    }

    public static bool IsInUse(string directory)
    {
        try
        {
            return Directory.Exists(directory)
                && Directory.EnumerateFileSystemEntries(directory).Any(static e => Path.GetFileName(e) is not ("lock" or "lost+found"));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot check whether {directory} contains data: {error.Message}");
        }
    }

    /// <summary>Returns the full path in a value. As in ZooKeeper, a relative path starts at the working directory.</summary>
    public static string PathOf(ZooEntry entry)
    {
        if (entry.Value.Length > 0 && !entry.Value.Contains('\0', StringComparison.Ordinal))
            return Path.TrimEndingDirectorySeparator(Path.GetFullPath(entry.Value));
        entry.Refuse("the value is not a path");
        return "";
    }

    private static string DirectoryOf(ZooEntry entry)
    {
        string path = PathOf(entry);
        string? surprise =
            entry.RawValue.Replace(@"\\", "", StringComparison.Ordinal).Contains('\\', StringComparison.Ordinal)
                ? "a single backslash begins an escape"
            : entry.Value.AsSpan().ContainsAny("#\"$") ? "comments, quotes and variables are part of the value"
            : !entry.RawValue.All(char.IsAscii) ? "the file is read as ISO 8859-1"
            : !Path.IsPathRooted(entry.Value) ? "a relative path starts at the working directory"
            : null;
        entry.Mark(ZooStatus.Honored, $"ZooKeeper's files are in {path}");
        if (surprise is not null)
            entry.Warn($"the directory is '{path}', because {surprise}, as in ZooKeeper");
        return path;
    }

    /// <summary>Resolves the symbolic links in the path of an existing directory.</summary>
    private static string Resolve(string path)
    {
        if (Path.GetDirectoryName(path) is not { } parent)
            return path;
        string resolved = Path.Join(Resolve(parent), Path.GetFileName(path));
        return new DirectoryInfo(resolved).LinkTarget is { } target
            ? Resolve(Path.TrimEndingDirectorySeparator(Path.GetFullPath(target, Path.GetDirectoryName(resolved)!)))
            : resolved;
    }
}
