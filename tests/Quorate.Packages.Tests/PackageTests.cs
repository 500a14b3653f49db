using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace Quorate.Packages.Tests;

/// <summary>What people install, installed as they do it.</summary>
[Collection(nameof(Outside))]
public class PackageTests(Outside outside)
{
    [Fact]
    public void The_library_is_one_package_over_that_of_the_client()
    {
        Assert.DoesNotContain("warn", outside.Packed, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(5, Directory.GetFiles(outside.Feed).Length);
        using var package = ZipFile.OpenRead(FileOf("Quorate"));
        AssertAssemblies(package, ".Primitives", ".Protocols", ".Runtime", ".Storage", ".Transport", ".Typed", ".ZooKeeper", "");
        foreach (string file in new[] { "README.md", "CHANGELOG.md", "lib/net10.0/Quorate.xml" })
            Assert.NotNull(package.GetEntry(file));

        var about = About(package, "Quorate");
        Assert.Equal("Apache-2.0", Of(about, "license"));
        Assert.Equal("README.md", Of(about, "readme"));
        foreach (string said in new[] { "description", "authors", "tags", "releaseNotes" })
            Assert.NotEqual("", Of(about, said));
        Assert.Equal([$"Quorate.Client [{VersionOf("Quorate")}]", "Snappier 1.3.2"], Dependencies(about));
    }

    /// <summary>It runs wherever .NET does: what it needs beside its own assemblies are a few abstractions.</summary>
    [Fact]
    public void The_client_is_a_small_package()
    {
        using var package = ZipFile.OpenRead(FileOf("Quorate.Client"));
        AssertAssemblies(package, ".Client", ".Kernel", ".Wire");
        string[] beside = ["README.md", "CHANGELOG.md", "lib/net10.0/Quorate.Client.xml"];
        foreach (string file in beside)
            Assert.NotNull(package.GetEntry(file));
        Assert.Equal(
            [
                "Microsoft.Extensions.Configuration.Abstractions 10.0.0",
                "Microsoft.Extensions.Diagnostics.HealthChecks 10.0.0",
                "Microsoft.Extensions.Hosting.Abstractions 10.0.0",
                "Microsoft.Extensions.Logging.Abstractions 10.0.0",
                "Microsoft.Extensions.Options 10.0.0",
            ],
            Dependencies(About(package, "Quorate.Client"))
        );

        // What the code refers to is there: the framework of web applications, which it is built with, may be missing.
        using var stream = package.GetEntry("lib/net10.0/Quorate.Client.dll")!.Open();
        using var image = new PEReader(new MemoryStream(ReadAll(stream)));
        var reader = image.GetMetadataReader();
        var extensions = reader
            .AssemblyReferences.Select(a => reader.GetString(reader.GetAssemblyReference(a).Name))
            .Where(name => name.StartsWith("Microsoft.", StringComparison.Ordinal));
        Assert.Equal(
            [
                "Microsoft.Extensions.Configuration.Abstractions",
                "Microsoft.Extensions.DependencyInjection.Abstractions",
                "Microsoft.Extensions.Diagnostics.HealthChecks",
                "Microsoft.Extensions.Diagnostics.HealthChecks.Abstractions",
                "Microsoft.Extensions.Hosting.Abstractions",
                "Microsoft.Extensions.Logging.Abstractions",
                "Microsoft.Extensions.Options",
            ],
            extensions.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void The_seat_of_DistributedLock_is_a_package_over_that_of_the_client()
    {
        using var package = ZipFile.OpenRead(FileOf("Quorate.DistributedLock"));
        AssertAssemblies(package, ".DistributedLock");
        Assert.NotNull(package.GetEntry("README.md"));
        Assert.Equal(
            [$"Quorate.Client [{VersionOf("Quorate.Client")}]", "DistributedLock.Core 1.0.9"],
            Dependencies(About(package, "Quorate.DistributedLock"))
        );
    }

    /// <summary>Its packages are a part of ASP.NET Core's framework, but a worker needs no more than them.</summary>
    [Fact]
    public void The_seats_of_ASP_NET_Core_are_a_package_over_that_of_the_client()
    {
        using var package = ZipFile.OpenRead(FileOf("Quorate.AspNetCore"));
        AssertAssemblies(package, ".AspNetCore");
        Assert.NotNull(package.GetEntry("README.md"));
        Assert.Equal(
            [
                $"Quorate.Client [{VersionOf("Quorate.Client")}]",
                "Microsoft.AspNetCore.DataProtection 10.0.7",
                "Microsoft.Extensions.Caching.Abstractions 10.0.0",
                "Microsoft.Extensions.Configuration 10.0.0",
                "System.Threading.RateLimiting 10.0.0",
            ],
            Dependencies(About(package, "Quorate.AspNetCore"))
        );
    }

    private static void AssertAssemblies(ZipArchive package, params string[] parts)
    {
        var assemblies = package.Entries.Select(e => e.FullName).Where(f => Path.GetExtension(f) == ".dll");
        string[] frameworks = parts.Contains("") ? ["net10.0"] : ["net10.0", "net8.0"]; // only a member needs .NET 10
        Assert.Equal(frameworks.SelectMany(f => parts.Select(p => $"lib/{f}/Quorate{p}.dll")), assemblies.Order(StringComparer.Ordinal));
    }

    private static XElement About(ZipArchive package, string id)
    {
        using var described = package.GetEntry(id + ".nuspec")!.Open();
        return XDocument.Load(described).Root!.Elements().First();
    }

    private static IEnumerable<string> Dependencies(XElement about) =>
        about
            .Elements()
            .Single(e => e.Name.LocalName == "dependencies")
            .Elements()
            .Single(group => group.Attribute("targetFramework")?.Value == "net10.0")
            .Elements()
            .Select(e => $"{e.Attribute("id")!.Value} {e.Attribute("version")!.Value}");

    /// <summary>A debugger steps into our sources, and a stack trace has their lines, without anything to download.</summary>
    [Fact]
    public void Every_assembly_has_its_symbols_and_sources_inside()
    {
        foreach (string file in Directory.GetFiles(outside.Feed))
        {
            using var package = ZipFile.OpenRead(file);
            foreach (var entry in package.Entries.Where(e => e.Name.StartsWith("Quorate", StringComparison.Ordinal)))
            {
                if (Path.GetExtension(entry.Name) != ".dll")
                    continue;
                using var stream = entry.Open();
                using var image = new PEReader(new MemoryStream(ReadAll(stream)));
                var symbols = Assert.Single(image.ReadDebugDirectory(), d => d.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
                using var provider = image.ReadEmbeddedPortablePdbDebugDirectoryData(symbols);
                var reader = provider.GetMetadataReader();
                var embeddedSource = new Guid("0E8A571B-6926-466E-B4AD-8AB04611F5FE");
                var kinds = reader.CustomDebugInformation.Select(h => reader.GetGuid(reader.GetCustomDebugInformation(h).Kind));
                Assert.Contains(embeddedSource, kinds);
            }
        }
    }

    [Fact]
    public async Task A_program_with_the_package_runs_members()
    {
        string app = await outside.MakeAppAsync("package", $"<PackageReference Include=\"Quorate\" Version=\"{VersionOf("Quorate")}\" />");
        await AddNuGetOrgAsync(app); // for Snappier
        string said = await BuildAndRunAsync(app, await CompileClientAsync());
        Assert.Contains("ahead of time: report True True", said, StringComparison.Ordinal);
        Assert.Matches(@"values: \(north, Friday\) \(7, bolt\) 5 a,b x (stored|refused)", said);
    }

    /// <summary>A program with Quorate.Client alone, trimmed and compiled ahead of time; any warning of it fails.</summary>
    private async Task<string> CompileClientAsync()
    {
        string reference = $"<PackageReference Include=\"Quorate.Client\" Version=\"{VersionOf("Quorate.Client")}\" />";
        string folder = await outside.MakeAppAsync("ahead", reference, "Client"),
            published = Path.Combine(folder, "out");
        await AddNuGetOrgAsync(folder); // for the compiler and the abstractions
        await outside.RunAsync(folder, "dotnet", "publish", "-c", "Release", "-v", "quiet", "--use-current-runtime", "-o", published);
        return Path.Combine(published, "Client");
    }

    /// <summary>Without a package: a clone beside the program, or a submodule, and a reference to the project in it.</summary>
    [Fact]
    public async Task A_program_beside_a_clone_runs_members()
    {
        // The checkout as it is now, as a repository of its own.
        string address = Directory.CreateDirectory(outside.PathOf("address")).FullName;
        await outside.RunAsync(address, "git", "init", "-q");
        var asItIs = new Dictionary<string, string>
        {
            ["GIT_DIR"] = Path.Combine(address, ".git"),
            ["GIT_WORK_TREE"] = Outside.Checkout,
            ["GIT_AUTHOR_NAME"] = "test",
            ["GIT_AUTHOR_EMAIL"] = "test@localhost",
            ["GIT_COMMITTER_NAME"] = "test",
            ["GIT_COMMITTER_EMAIL"] = "test@localhost",
        };
        await outside.RunAsync(address, asItIs, "git", "add", "-A", Outside.Checkout);
        await outside.RunAsync(address, asItIs, "git", "commit", "-q", "-m", "as it is");

        string app = await outside.MakeAppAsync("clone", "<ProjectReference Include=\"../quorate/src/Quorate/Quorate.csproj\" />");
        string folder = outside.PathOf("clone");
        await outside.RunAsync(folder, "git", "init", "-q");
        await outside.RunAsync(folder, "git", "-c", "protocol.file.allow=always", "submodule", "add", address, "quorate");
        await AddNuGetOrgAsync(folder); // for the reference assemblies of .NET 8
        await BuildAndRunAsync(app);
    }

    [Fact]
    public async Task The_tool_is_the_command()
    {
        string tools = outside.PathOf("tools"),
            quorate = Path.Combine(tools, "quorate"),
            version = VersionOf("Quorate.Cli");
        string folder = Directory.CreateDirectory(outside.PathOf("anywhere")).FullName;
        await outside.RunAsync(folder, "dotnet", "tool", "install", "Quorate.Cli", "--tool-path", tools, "--version", version);
        Assert.Equal($"quorate {version}", (await outside.RunAsync(folder, quorate, "--version")).Trim());
        Assert.Contains("127.0.0.1:2181", await outside.RunAsync(folder, quorate, "serve", "--help"), StringComparison.Ordinal);
        // A cluster of real members, started by the tool from its own place.
        string said = await outside.RunAsync(folder, quorate, "bench", "failover", "--dev", "--rounds", "1", "--conns", "0");
        Assert.Contains("of 1 kills", said, StringComparison.Ordinal);
    }

    private static Task AddNuGetOrgAsync(string folder) =>
        File.WriteAllTextAsync(
            Path.Combine(folder, "nuget.config"),
            """
            <configuration>
              <packageSources><add key="nuget.org" value="https://api.nuget.org/v3/index.json" protocolVersion="3" /></packageSources>
            </configuration>
            """
        );

    private async Task<string> BuildAndRunAsync(string app, params string[] more)
    {
        await outside.RunAsync(app, "dotnet", "build", "-c", "Release", "-v", "quiet", "-o", Path.Combine(app, "out"));
        string said = await outside.RunAsync(app, "dotnet", [Path.Combine(app, "out", "App.dll"), app, .. more]);
        Assert.Contains("embedded: Healthy, True", said, StringComparison.Ordinal);
        Assert.Contains("in memory: standalone", said, StringComparison.Ordinal);
        Assert.Contains("locked: True", said, StringComparison.Ordinal);
        return said;
    }

    /// <summary>ID.VERSION.nupkg.</summary>
    private string FileOf(string id) =>
        Assert.Single(Directory.GetFiles(outside.Feed, id + ".*"), f => char.IsAsciiDigit(Path.GetFileName(f)[id.Length + 1]));

    private string VersionOf(string id) => Path.GetFileNameWithoutExtension(FileOf(id))[(id.Length + 1)..];

    private static string Of(XElement about, string name) => about.Elements().Single(e => e.Name.LocalName == name).Value;

    private static byte[] ReadAll(Stream stream)
    {
        using var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }
}
