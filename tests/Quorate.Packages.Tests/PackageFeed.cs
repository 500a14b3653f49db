namespace Quorate.Packages.Tests;

/// <summary>Runs the tests that pack projects one after the other, because packing writes to the projects' obj folders.</summary>
[CollectionDefinition(nameof(PackageFeed))]
public sealed class PackingTests : ICollectionFixture<PackageFeed>;

/// <summary>Packs the built projects once into a directory outside the checkout, and runs programs as a user of those packages.</summary>
public sealed class PackageFeed : IDisposable
{
    /// <summary>A build can take this long, because ./test gives it only the processor time that other tests leave idle.</summary>
    public const int CommandSeconds = 1500;

    public const string Repository = "https://example.org/quorate";

    private static readonly string s_configuration = AppContext.BaseDirectory.Split(Path.DirectorySeparatorChar).Contains("Debug")
        ? "Debug"
        : "Release";

    private static readonly (string, string)[] s_buildVariables =
    [
        ("DOTNET_CLI_TELEMETRY_OPTOUT", "1"),
        ("DOTNET_NOLOGO", "1"),
        ("RunAnalyzers", "false"), // The build of the checkout has analyzed these sources.
        ("NuGetAudit", "false"), // It has also audited these dependencies.
        ("DOTNET_gcServer", "0"), // The native compiler's default collector takes more CPU time.
        ("DOTNET_gcConcurrent", "0"),
        ("MSBUILDDISABLENODEREUSE", "1"), // A remaining build node would keep files in the directory open.
    ];

    private readonly TemporaryDirectory _directory = new();

    public PackageFeed()
    {
        PackOutput = Pack(Folder, "-v:minimal", "-p:PrecompileFor=current", $"-p:RepositoryUrl={Repository}").AssertSuccess();
        string sources = $"<packageSources><clear /><add key=\"here\" value=\"{Folder}\" /></packageSources>";
        File.WriteAllText(PathOf("nuget.config"), $"<configuration>{sources}</configuration>");
    }

    /// <summary>Gets the directory that contains the packages.</summary>
    public string Folder => PathOf("feed");

    public string PackOutput { get; }

    /// <summary>Runs Pack.msbuild with additional MSBuild arguments.</summary>
    public static ProcessResult Pack(string output, params string[] arguments)
    {
        string project = Checkout.PathOf("tests/Quorate.Packages.Tests/Pack.msbuild");
        return RunInCheckout([
            "dotnet",
            "msbuild",
            project,
            "-maxCpuCount:1",
            $"-p:Configuration={s_configuration}",
            $"-p:PackageOutputPath={output}",
            .. arguments,
        ]);
    }

    /// <summary>Prefixes a command that has real timeouts, so that it does not inherit the idle priority, if the user may leave it.</summary>
    public static string[] AtNormalPriority(params string[] command) =>
        ["bash", "-c", "chrt --other -p 0 $$ 2>/dev/null; exec \"$@\"", "bash", .. command];

    public static ProcessResult RunInCheckout(string[] command, params (string, string)[] variables) =>
        ChildProcess.Run(
            command,
            CommandSeconds,
            new ChildOptions { WorkingDirectory = Checkout.Root, Environment = [.. s_buildVariables, .. variables] }
        );

    public string PathOf(string name) => _directory.PathOf(name);

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    /// <remarks>It restores into a private folder, because a cached package would hide later builds of the same version.</remarks>
    public string Run(string workingDirectory, params string[] command)
    {
        var options = new ChildOptions
        {
            WorkingDirectory = workingDirectory,
            Environment = [.. s_buildVariables, ("NUGET_PACKAGES", PathOf("restored")), ("NUGET_FALLBACK_PACKAGES", FallbackFolder())],
        };
        return ChildProcess.Run(command, CommandSeconds, options).AssertSuccess();
    }

    /// <summary>Copies the program App or Client into a new directory, adds a reference to it, and returns that directory.</summary>
    public string CreateProgram(string parent, string program, string reference)
    {
        string folder = Directory.CreateDirectory(PathOf($"{parent}/{program}")).FullName;
        string source = Checkout.PathOf($"tests/Quorate.Packages.Tests/{program}");
        File.Copy(Path.Join(source, "Program.cs"), Path.Join(folder, "Program.cs"));
        string project = File.ReadAllText(Path.Join(source, program + ".csproj"));
        File.WriteAllText(Path.Join(folder, program + ".csproj"), project.Replace("<!-- reference -->", reference));
        return folder;
    }

    /// <summary>Returns the path of ID.VERSION.nupkg.</summary>
    public string FileOf(string id) =>
        Assert.Single(Directory.GetFiles(Folder, id + ".*"), file => char.IsAsciiDigit(Path.GetFileName(file)[id.Length + 1]));

    public string VersionOf(string id) => Path.GetFileNameWithoutExtension(FileOf(id))[(id.Length + 1)..];

    public void Dispose() => _directory.Dispose();

    /// <summary>Returns the user's package folder, which saves large downloads, or an empty string if it contains Quorate.</summary>
    private static string FallbackFolder()
    {
        string folder = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        return Directory.Exists(folder) && Directory.GetDirectories(folder, "quorate*").Length == 0 ? folder : "";
    }
}
