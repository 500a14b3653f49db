namespace Quorate.Packages.Tests;

/// <summary>Installs and runs Quorate in each way that the manual describes.</summary>
[Collection(nameof(PackageFeed))]
public class InstallationTests(PackageFeed feed)
{
    [Fact]
    public void A_program_with_the_package_runs_members()
    {
        string app = feed.CreateProgram("package", "App", ReferenceTo("Quorate"));
        AddNuGetOrg(app); // for Snappier
        string output = BuildAndRun(app, CompileClientAheadOfTime());
        Assert.Contains("ahead of time: report True True", output, StringComparison.Ordinal);
        Assert.Matches(@"values: \(north, Friday\) \(7, bolt\) 5 a,b x (stored|refused)", output);
    }

    [Fact]
    public void A_program_that_references_a_submodule_runs_members()
    {
        string app = feed.CreateProgram("clone", "App", "<ProjectReference Include=\"../quorate/src/Quorate/Quorate.csproj\" />");
        string folder = feed.PathOf("clone");
        feed.Run(folder, "git", "init", "-q");
        feed.Run(folder, "git", "-c", "protocol.file.allow=always", "submodule", "add", CommitWorkingTree(), "quorate");
        AddNuGetOrg(folder); // for the reference assemblies of .NET 8
        BuildAndRun(app);
    }

    [Fact]
    public void The_installed_tool_runs_the_command()
    {
        string tools = feed.PathOf("tools");
        string quorate = Path.Join(tools, "quorate");
        string version = feed.VersionOf("Quorate.Cli");
        string folder = feed.PathOf("anywhere");
        feed.Run(folder, "dotnet", "tool", "install", "Quorate.Cli", "--tool-path", tools, "--version", version);
        Assert.Equal($"quorate {version}", feed.Run(folder, quorate, "--version").Trim());
        Assert.Contains("127.0.0.1:2181", feed.Run(folder, quorate, "serve", "--help"), StringComparison.Ordinal);

        // The tool must find its own executable to start the members of this cluster.
        string output = feed.Run(folder, quorate, "bench", "failover", "--dev", "--rounds", "1", "--conns", "0");
        Assert.Contains("of 1 kills", output, StringComparison.Ordinal);
    }

    private static void AddNuGetOrg(string folder) =>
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
        feed.Run(folder, "dotnet", "publish", "-c", "Release", "-v", "quiet", "--use-current-runtime", "-o", "out");
        return Path.Join(folder, "out", "Client");
    }

    /// <summary>Commits the checkout, including uncommitted changes, to a new repository, and returns its path.</summary>
    private string CommitWorkingTree()
    {
        string repository = feed.PathOf("repository");
        feed.Run(repository, "git", "init", "-q");
        string[] git = ["git", $"--git-dir={repository}/.git", $"--work-tree={Checkout.Root}"];
        feed.Run(repository, [.. git, "add", "-A", Checkout.Root]);
        feed.Run(repository, [.. git, "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "-m", "working tree"]);
        return repository;
    }

    private string BuildAndRun(string app, params string[] arguments)
    {
        feed.Run(app, "dotnet", "build", "-c", "Release", "-v", "quiet", "-o", Path.Join(app, "out"));
        string output = feed.Run(app, ["dotnet", Path.Join(app, "out", "App.dll"), app, .. arguments]);
        Assert.Contains("embedded: Healthy, True", output, StringComparison.Ordinal);
        Assert.Contains("in memory: standalone", output, StringComparison.Ordinal);
        Assert.Contains("locked: True", output, StringComparison.Ordinal);
        return output;
    }
}
