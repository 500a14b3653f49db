using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Packages.Tests;

/// <summary>Installs and runs Quorate in each way that the manual describes.</summary>
[Collection(nameof(PackageFeed))]
public class InstallationTests(PackageFeed feed)
{
    [Fact, Trait("Tier", "Full")]
    public void A_program_with_the_package_runs_members() => AssertClientWorks(CompileClientAheadOfTime());

    /// <summary>Without tiered compilation, no method is compiled twice, so the count does not depend on timing.</summary>
    [Fact]
    public void A_member_from_the_package_compiles_few_methods_until_its_first_write()
    {
        string app = BuildAppWithPackageOnce();
        string[] command = ["env", "DOTNET_TieredCompilation=0", "dotnet", "out/App.dll", feed.PathOf("first-write")];
        string count = Regex.Match(feed.Run(app, PackageFeed.AtNormalPriority(command)), @"(?<=compiled methods: )\d+").Value;
        Assert.InRange(int.Parse(count, CultureInfo.InvariantCulture), 1, 1800); // about 1,400, and 3,700 without precompiled code
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData("portable", "-p:QuoratePrecompiled=false")]
    [InlineData("single-file", "--use-current-runtime", "--no-self-contained", "-p:PublishSingleFile=true", "-p:PublishReadyToRun=true")]
    [InlineData("trimmed", "--use-current-runtime", "-p:PublishTrimmed=true", "-p:TrimMode=partial", "-p:TreatWarningsAsErrors=false")]
    public void A_published_program_runs_members(string name, params string[] options)
    {
        string app = feed.CreateProgram(name, "App", ReferenceTo("Quorate"));
        AddNuGetOrg(app);
        feed.Run(app, ["dotnet", "publish", "-v", "quiet", "-o", "out", "-p:JsonSerializerIsReflectionEnabledByDefault=true", .. options]);
        Assert.False(Directory.Exists(Path.Join(app, "out", "runtimes")));
        Assert.Contains("locked: True", feed.Run(app, PackageFeed.AtNormalPriority(Path.Join(app, "out", "App"), app)));
    }

    [Fact]
    public void A_program_that_references_the_client_in_a_submodule_uses_a_member()
    {
        string client = CreateProgramWithSubmodule("Client", "Quorate.Client");
        Build(client);
        AssertClientWorks(Path.Join(client, "out", "Client"));
    }

    [Fact, Trait("Tier", "Full")]
    public void A_program_that_references_a_submodule_runs_members()
    {
        string app = CreateProgramWithSubmodule("App", "Quorate");
        Build(app);
        RunApp(app);
    }

    [Fact]
    public void The_installed_tool_runs_the_command()
    {
        string quorate = InstallTool("tools");
        string folder = feed.PathOf("anywhere");
        Assert.Equal($"quorate {feed.VersionOf("Quorate.Cli")}", feed.Run(folder, quorate, "--version").Trim());
        Assert.Contains("127.0.0.1:2181", feed.Run(folder, quorate, "serve", "--help"), StringComparison.Ordinal);

        // An exported lesson has this violation only if the tool contains the planted bugs.
        feed.Run(folder, quorate, "learn", "--export", "lessons");
        Assert.Contains("\"name\":\"CommitCurrentTerm\"", File.ReadAllText(Path.Join(folder, "lessons", "16-figure-8.html")));

        // The tool must find its own executable to start the member.
        string[] ports = ["--zookeeper-port", $"{Ports.Free()}", "--peer-port", $"{Ports.Free()}", "--http-port", $"{Ports.Free()}"];
        using var dev = ChildProcess.Start([quorate, "dev", "--nodes", "1", "--set", ClusterOptions.SmallSegments, .. ports]);
        dev.WaitForOutput("ready: id=1", PackageFeed.CommandSeconds);
    }

    [Fact, Trait("Tier", "Full")]
    public void The_release_workflow_can_start_the_packages() =>
        feed.Run(feed.Folder, PackageFeed.AtNormalPriority(Checkout.PathOf("tests/start-artifact"), "packages", feed.Folder));

    [Fact, Trait("Tier", "Full")]
    public void The_installed_tool_starts_and_kills_the_members_of_a_benchmark()
    {
        string[] bench = [InstallTool("bench-tools"), "bench", "failover", "--dev", "--rounds", "1", "--conns", "0"];
        Assert.Contains("of 1 kills", feed.Run(feed.PathOf("anywhere"), PackageFeed.AtNormalPriority(bench)), StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "Full")]
    public void The_tool_of_a_release_runs_from_the_package_for_this_runtime()
    {
        string folder = feed.PathOf("precompiled");
        string runtime = ReleaseArchiveTests.Runtime;
        string[] pack = ["dotnet", "pack", "src/Quorate.Cli", "-c", "Release", "-o", folder];
        PackageFeed.RunInCheckout(pack, ("ToolRuntimes", runtime)).AssertSuccess();

        string[] dnx = ["dotnet", "dnx", "Quorate.Cli", "--yes", "--source", folder, "--", "version"];
        string printed = feed.Run(folder, ["env", $"NUGET_PACKAGES={folder}/restored", .. dnx]);

        Assert.Contains($"quorate {feed.VersionOf("Quorate.Cli")}", printed);
        Assert.True(Directory.Exists($"{folder}/restored/quorate.cli.{runtime}"));
        Assert.Single(Directory.GetFiles(folder, "Quorate.Cli.any.*.nupkg"));
    }

    internal static void AddNuGetOrg(string folder) =>
        File.WriteAllText(
            Path.Join(folder, "nuget.config"),
            """
            <configuration>
              <packageSources><add key="nuget.org" value="https://api.nuget.org/v3/index.json" protocolVersion="3" /></packageSources>
            </configuration>
            """
        );

    private string ReferenceTo(string package) => $"<PackageReference Include=\"{package}\" Version=\"{feed.VersionOf(package)}\" />";

    /// <summary>Publishes a program that uses only Quorate.Client with Native AOT, and returns its path. Any warning is an error.</summary>
    private string CompileClientAheadOfTime()
    {
        string folder = feed.CreateProgram("ahead", "Client", ReferenceTo("Quorate.Client"));
        AddNuGetOrg(folder); // for the compiler and the abstractions
        feed.Run(folder, "dotnet", "publish", "-c", "Release", "-v", "quiet", "-m:1", "--use-current-runtime", "-o", "out");
        return Path.Join(folder, "out", "Client");
    }

    private string InstallTool(string name)
    {
        string[] options = ["--tool-path", feed.PathOf(name), "--version", feed.VersionOf("Quorate.Cli")];
        feed.Run(feed.PathOf("anywhere"), ["dotnet", "tool", "install", "Quorate.Cli", .. options]);
        return Path.Join(feed.PathOf(name), "quorate");
    }

    /// <summary>Creates a program that references a project in a submodule beside it, and returns its directory.</summary>
    private string CreateProgramWithSubmodule(string program, string project)
    {
        string parent = $"clone-of-{program}";
        string folder = feed.CreateProgram(parent, program, $"<ProjectReference Include=\"../quorate/src/{project}/{project}.csproj\" />");
        feed.Run(feed.PathOf(parent), "git", "init", "-q");
        feed.Run(feed.PathOf(parent), "git", "-c", "protocol.file.allow=always", "submodule", "add", CommitWorkingTree(parent), "quorate");
        AddNuGetOrg(feed.PathOf(parent)); // for the reference assemblies of .NET 8
        return folder;
    }

    /// <summary>Commits the checkout, including uncommitted changes, to a new repository, and returns its path.</summary>
    private string CommitWorkingTree(string name)
    {
        string repository = feed.PathOf(name + "-origin");
        feed.Run(repository, "git", "init", "-q");
        string[] git = ["git", $"--git-dir={repository}/.git", $"--work-tree={Checkout.Root}"];
        feed.Run(repository, [.. git, "add", "-A", Checkout.Root]);
        feed.Run(repository, [.. git, "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "-m", "working tree"]);
        return repository;
    }

    /// <summary>Runs a client program against a member of the program that references the package Quorate.</summary>
    private void AssertClientWorks(string client)
    {
        string output = RunApp(BuildAppWithPackageOnce(), client);
        Assert.Contains("client: report True True", output, StringComparison.Ordinal);
        Assert.Matches(@"values: \(north, Friday\) \(7, bolt\) 5 a,b x (stored|refused)", output);
    }

    private string BuildAppWithPackageOnce()
    {
        string app = feed.PathOf("package/App");
        if (File.Exists(Path.Join(app, "out", "App.dll")))
            return app;
        feed.CreateProgram("package", "App", ReferenceTo("Quorate"));
        AddNuGetOrg(app); // for Snappier
        Build(app);
        return app;
    }

    private void Build(string folder) =>
        feed.Run(folder, "dotnet", "build", "-c", "Release", "-v", "quiet", "-m:1", "-o", Path.Join(folder, "out"));

    private string RunApp(string app, params string[] arguments)
    {
        string output = feed.Run(app, PackageFeed.AtNormalPriority(["dotnet", Path.Join(app, "out", "App.dll"), app, .. arguments]));
        Assert.Contains("embedded: Healthy, True", output, StringComparison.Ordinal);
        Assert.Contains("in memory: standalone", output, StringComparison.Ordinal);
        Assert.Contains("locked: True", output, StringComparison.Ordinal);
        return output;
    }
}
