namespace Quorate.Release.Tests;

/// <summary>What releases promised, as they left it: a folder for each, with the first digits of its commit for a name.</summary>
internal static class Released
{
    private static readonly string s_folder = Path.Combine(TestsFolder, "Released");

    public static string TestsFolder => SourceFolder();

    /// <summary>RECORD_RELEASE=DIR writes what this build offers into DIR, the folder of a new release (README.md).</summary>
    public static string? Recording { get; } =
        Environment.GetEnvironmentVariable("RECORD_RELEASE") is { Length: > 0 } folder ? Path.GetFullPath(folder) : null;

    public static TheoryData<string> All { get; } = [.. Folders().Select(d => Path.GetFileName(d)!)];

    /// <summary>Each release with each group of members whose data it left.</summary>
    public static TheoryData<string, string> Groups { get; } = ArchivesIn("");

    /// <summary>Gets each release with each cluster whose typed data it left.</summary>
    public static TheoryData<string, string> TypedClusters { get; } = ArchivesIn("typed");

    /// <summary>Gets the releases that left the data of a register group.</summary>
    public static TheoryData<string> WithRegisters { get; } =
    [.. Folders().Where(d => Directory.Exists(Path.Combine(d, "registers"))).Select(d => Path.GetFileName(d)!)];

    public static string PathOf(string release, string file) => Path.Combine(s_folder, release, file);

    private static IEnumerable<string> Folders() =>
        Recording is null ? Directory.GetDirectories(s_folder).Order(StringComparer.Ordinal) : [Recording];

    private static TheoryData<string, string> ArchivesIn(string folder)
    {
        var groups = new TheoryData<string, string>();
        foreach (string release in Folders().Where(d => Directory.Exists(Path.Combine(d, folder))))
        foreach (string data in Directory.GetFiles(Path.Combine(release, folder), "*.tar.xz").Order(StringComparer.Ordinal))
            groups.Add(Path.GetFileName(release), Path.GetFileName(data)[..^".tar.xz".Length]);
        return groups;
    }

    private static string SourceFolder([System.Runtime.CompilerServices.CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
