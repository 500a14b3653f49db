using System.Diagnostics;

namespace Quorate.Packages.Tests;

/// <summary>Runs the tests that pack projects one after the other, because packing writes to the projects' obj folders.</summary>
[CollectionDefinition(nameof(Outside))]
public sealed class PackingTests : ICollectionFixture<Outside>;

/// <summary>
/// A folder outside the checkout with the packages in it, made once. Restores go to a folder of its own, which goes with it:
/// a package of the same version in the user's own would hide every later build.
/// </summary>
public sealed class Outside : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("quorate-packages-tests-");

    public static string Checkout { get; } = FindCheckout();

    public static string Configuration { get; } =
        AppContext.BaseDirectory.Split(Path.DirectorySeparatorChar).Contains("Debug") ? "Debug" : "Release";

    public string Feed => PathOf("feed");

    /// <summary>What the packing said.</summary>
    public string Packed { get; private set; } = "";

    public string PathOf(params string[] parts) => Path.Combine([_folder.FullName, .. parts]);

    public async Task InitializeAsync()
    {
        foreach (string project in new[] { "Quorate.Client", "Quorate.DistributedLock", "Quorate.AspNetCore", "Quorate", "Quorate.Cli" })
        {
            string[] pack = ["pack", Path.Combine("src", project), "-c", Configuration, "--no-build", "-o", Feed];
            Packed += await RunAsync(Checkout, "dotnet", pack);
        }
        // Only this folder: what is not in it would have to come from the network.
        string sources = $"<packageSources><clear /><add key=\"here\" value=\"{Feed}\" /></packageSources>";
        await File.WriteAllTextAsync(PathOf("nuget.config"), $"<configuration>{sources}</configuration>");
    }

    public Task DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>The program of a user, App or Client, with its reference to Quorate.</summary>
    public async Task<string> MakeAppAsync(string name, string reference, string program = "App")
    {
        string folder = Directory.CreateDirectory(PathOf(name, program)).FullName;
        string source = Path.Combine(Checkout, "tests", "Quorate.Packages.Tests", program);
        File.Copy(Path.Combine(source, "Program.cs"), Path.Combine(folder, "Program.cs"));
        string project = await File.ReadAllTextAsync(Path.Combine(source, program + ".csproj"));
        project = project.Replace("<!-- reference -->", reference, StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(folder, program + ".csproj"), project);
        return folder;
    }

    /// <summary>What it said; a failure fails the test with that.</summary>
    public Task<string> RunAsync(string folder, string command, params string[] arguments) => RunAsync(folder, [], command, arguments);

    public async Task<string> RunAsync(string folder, Dictionary<string, string> environment, string command, params string[] arguments)
    {
        var start = new ProcessStartInfo(command, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        // What the test runner and the build around it set is none of a user's.
        foreach (string name in start.Environment.Keys.Where(IsOfTheRunner).ToArray())
            start.Environment.Remove(name);
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        if (folder != Checkout)
            start.Environment["NUGET_PACKAGES"] = PathOf("restored");
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = start.Environment["DOTNET_NOLOGO"] = "1";
        start.Environment["RunAnalyzers"] = "false"; // the checkout's own build has judged these sources
        start.Environment["DOTNET_TieredPGO"] = "0"; // half of what a short build's compiler takes
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1"; // no build server stays behind that holds our folder
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(10));
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
        }
        string text = string.Concat(await said);
        Assert.True(process.ExitCode == 0, $"{command} {string.Join(' ', arguments)} ended with {process.ExitCode}:\n{text}");
        return text;
    }

    private static bool IsOfTheRunner(string name) =>
        name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase) || name.StartsWith("VSTEST", StringComparison.OrdinalIgnoreCase);

    private static string FindCheckout()
    {
        for (string? at = AppContext.BaseDirectory; at is not null; at = Path.GetDirectoryName(at))
            if (File.Exists(Path.Combine(at, "Quorate.slnx")))
                return at;
        throw new InvalidOperationException("there is no checkout above " + AppContext.BaseDirectory);
    }
}
