using System.IO.Compression;
using System.Reflection;
using System.Xml.Linq;

namespace Quorate.Packages.Tests;

/// <summary>Checks that the analyzers reach the compilers of the packages' users.</summary>
[Collection(nameof(PackageFeed))]
public class AnalyzerTests(PackageFeed feed)
{
    internal const string Entry = "analyzers/dotnet/cs/Quorate.Analyzers.dll";

    [Fact]
    public void The_client_contains_analyzers_for_the_compiler_of_the_first_NET_8_SDK()
    {
        using var package = ZipFile.OpenRead(feed.FileOf("Quorate.Client"));
        using var entry = package.GetEntry(Entry)!.Open();
        using var image = new MemoryStream();
        entry.CopyTo(image);

        var compiler = Assembly.Load(image.ToArray()).GetReferencedAssemblies().Single(static one => one.Name == "Microsoft.CodeAnalysis");

        Assert.Equal(new Version(4, 8, 0, 0), compiler.Version);
    }

    [Fact]
    public void No_package_excludes_the_analyzers_of_the_client()
    {
        foreach (string file in Directory.GetFiles(feed.Folder))
        {
            using var package = ZipFile.OpenRead(file);
            using var nuspec = package.Entries.Single(static entry => entry.Name.EndsWith(".nuspec")).Open();
            var clients = XDocument.Load(nuspec).Descendants().Where(static element => element.Attribute("id")?.Value == "Quorate.Client");
            Assert.All(clients, static dependency => Assert.Null(dependency.Attribute("exclude")));
        }
    }

    [NeedsTheory(Needs.Sdk8), Trait("Tier", "Full")]
    [InlineData(8, "Quorate.Client")]
    [InlineData(8, "Quorate.Jobs")]
    [InlineData(11, "Quorate")]
    public void A_build_reports_warnings_and_the_suggestions_that_it_asks_for(int sdk, string package)
    {
        string folder = CreateProgram(sdk, package);
        string dotnet = sdk == 8 ? Prerequisites.Sdk8! : "dotnet";
        string[] withoutOwnSdk = ["env", "-u", "MSBuildExtensionsPath", "-u", "MSBuildSDKsPath", "-u", "DOTNET_HOST_PATH"];

        string output = feed.Run(folder, [.. withoutOwnSdk, dotnet, "build", "-p:RunAnalyzers=true", "--disable-build-servers"]);

        Assert.Contains("warning QUORATE201", output);
        Assert.Contains("warning QUORATE401", output);
        Assert.Contains(" 2 Warning(s)", output);
    }

    private string CreateProgram(int sdk, string package)
    {
        string folder = Directory.CreateDirectory(feed.PathOf($"analyzed/{package}")).FullName;
        void Write(string name, string text) => File.WriteAllText(Path.Join(folder, name), text);
        InstallationTests.AddNuGetOrg(folder);
        Write("global.json", $$"""{ "sdk": { "version": "{{sdk}}.0.100", "rollForward": "feature" } }""");
        Write(".editorconfig", "[*.cs]\ndotnet_analyzer_diagnostic.category-Quorate.severity = warning\n");
        Write(
            "App.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net{sdk}.0</TargetFramework></PropertyGroup>
              <ItemGroup><PackageReference Include="{package}" Version="{feed.VersionOf(package)}" /></ItemGroup>
            </Project>
            """
        );
        Write(
            "Program.cs",
            """
            var client = Quorate.QuorateClient.Create(args[0]);
            await using (await client.GetLock("a").TryAcquireAsync(default))
                await client.GetCounter("b").CompareAndSetAsync(1, 2);
            """
        );
        return folder;
    }
}
