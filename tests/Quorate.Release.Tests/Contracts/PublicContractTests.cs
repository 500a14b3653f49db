using System.Reflection;

namespace Quorate.Release.Tests.Contracts;

/// <summary>Checks that programs, scripts and monitors for an earlier release still find everything that they use.</summary>
public class PublicContractTests
{
    private static readonly Lazy<Task<string[]>> s_httpLines = new(HttpLines.OfTestedCommandAsync);

    [Theory, MemberData(nameof(Recorded.Releases), MemberType = typeof(Recorded))]
    public void The_public_api_still_exists(string release) => AssertContainsRecordedLines(release, "api.txt", ApiLines.Of(PublicTypes()));

    [Theory, MemberData(nameof(Recorded.Releases), MemberType = typeof(Recorded))]
    public void Every_setting_keeps_its_name_and_default(string release) =>
        AssertContainsRecordedLines(release, "settings.txt", SettingLines.OfThisBuild());

    [Theory, MemberData(nameof(Recorded.Releases), MemberType = typeof(Recorded))]
    public void Every_command_keeps_its_flags(string release) =>
        AssertContainsRecordedLines(release, "commands.txt", CommandLines.Of(Cli.Program.Root()));

    [Theory, MemberData(nameof(Recorded.Releases), MemberType = typeof(Recorded)), Trait("Tier", "Slow")]
    public async Task Every_route_keeps_its_status_codes_fields_and_metrics(string release) =>
        AssertContainsRecordedLines(release, "http.txt", await s_httpLines.Value);

    [Fact]
    public void The_comparison_names_the_missing_lines() => Assert.Equal(["b", "c"], Missing(["a", "b", "c"], ["a", "d"]));

    /// <summary>Lists the public types of the assemblies that a program gets with the package Quorate.</summary>
    internal static IEnumerable<Type> PublicTypes()
    {
        var assemblies = new HashSet<Assembly> { typeof(QuorateOptions).Assembly };
        for (int known = 0; known != assemblies.Count; )
        {
            known = assemblies.Count;
            var needed = assemblies.SelectMany(a => a.GetReferencedAssemblies());
            assemblies.UnionWith([.. needed.Where(a => a.Name!.StartsWith("Quorate", StringComparison.Ordinal)).Select(Assembly.Load)]);
        }
        return assemblies.SelectMany(a => a.GetExportedTypes()).Distinct(); // Two assemblies export a forwarded type.
    }

    private static void AssertContainsRecordedLines(string release, string file, IEnumerable<string> current)
    {
        string path = Recorded.PathOf(release, file);
        if (Recorded.Recording is not null)
        {
            File.WriteAllLines(path, current);
            return;
        }
        string[] missing = Missing(File.ReadAllLines(path), current);
        Assert.True(missing.Length == 0, $"This build lacks lines of {file} in release {release}:\n{string.Join('\n', missing)}");
    }

    private static string[] Missing(string[] recorded, IEnumerable<string> current) => [.. recorded.Except(current)];
}
