namespace Quorate.TestKit;

/// <summary>A row of tests/releases.txt, and the build that tests/build-release makes of it.</summary>
/// <param name="Format">The newest format of a data directory that the release can open.</param>
/// <param name="Build">"none", "command", or the name of the release's Stored program.</param>
public sealed record EarlierRelease(string Name, string Commit, int Format, string Build)
{
    /// <summary>Gets all rows, oldest first.</summary>
    public static IReadOnlyList<EarlierRelease> All { get; } =
    [
        .. File.ReadLines(Checkout.PathOf("tests/releases.txt"))
            .Where(static line => !line.StartsWith('#'))
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(static row => new EarlierRelease(row[0], row[1], int.Parse(row[2]), row[3])),
    ];

    public static EarlierRelease Newest => All[^1];

    /// <summary>Gets a value that indicates whether its build includes a client program and packages.</summary>
    public bool HasClient => Build is not ("none" or "command");

    public bool IsBuilt => File.Exists(Command);

    /// <summary>Gets the path of its <c>quorate</c> command.</summary>
    public string Command => Path.Join(Folder, "Quorate.Cli");

    /// <summary>Gets the path of its Stored program, built with its own client.</summary>
    public string StoredProgram => Path.Join(Folder, "stored", Build);

    /// <summary>Gets the directory that contains its NuGet packages.</summary>
    public string Packages => Path.Join(Folder, "packages");

    private static string Cache => Variable("XDG_CACHE_HOME") ?? Path.Join(Variable("HOME") ?? "/tmp", ".cache");

    private string Folder => Path.Join(Cache, "quorate", HasClient ? Commit + "-client" : Commit);

    public static EarlierRelease Named(string name) => All.Single(release => release.Name == name);

    /// <summary>Puts an unused address first, because a Stored program runs a silo on the ports 40 and 41 above the first server's.</summary>
    public static string ServersForStoredProgram(string servers) => $"127.0.0.1:{Ports.FreeRange(42)},{servers}";

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
