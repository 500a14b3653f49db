using System.Reflection;

namespace Quorate.Release.Tests.Offered;

/// <summary>
/// A program, script or monitor that was written against an older release finds here what it used.
/// Additions are welcome; a line of the release that is missing here is named.
/// </summary>
public class OfferedTests
{
    [Theory]
    [MemberData(nameof(Released.All), MemberType = typeof(Released))]
    public void The_public_api_is_still_there(string release) => Holds(release, "api.txt", ApiLines.Of(PublicTypes()));

    [Theory]
    [MemberData(nameof(Released.All), MemberType = typeof(Released))]
    public void Every_setting_has_its_name_and_its_default(string release) => Holds(release, "settings.txt", SettingLines.OfThisBuild());

    [Theory]
    [MemberData(nameof(Released.All), MemberType = typeof(Released))]
    public void Every_command_takes_its_flags(string release) => Holds(release, "commands.txt", CommandLines.Of(Cli.Program.Root()));

    [Theory]
    [MemberData(nameof(Released.All), MemberType = typeof(Released))]
    public async Task Members_answer_over_http_as_they_did(string release) =>
        Holds(release, "http.txt", await HttpLines.OfAsync(Path.Combine(AppContext.BaseDirectory, "Quorate.Cli")));

    /// <summary>The comparison sees what is not there.</summary>
    [Fact]
    public void What_is_missing_is_named() => Assert.Equal(["b", "c"], Missing(["a", "b", "c"], ["a", "d"]));

    /// <summary>Of the assemblies that a program gets with the package.</summary>
    internal static IEnumerable<Type> PublicTypes()
    {
        var assemblies = new HashSet<Assembly> { typeof(QuorateOptions).Assembly };
        for (int known = 0; known != assemblies.Count; )
        {
            known = assemblies.Count;
            var needed = assemblies.SelectMany(a => a.GetReferencedAssemblies());
            assemblies.UnionWith([.. needed.Where(a => a.Name!.StartsWith("Quorate", StringComparison.Ordinal)).Select(Assembly.Load)]);
        }
        return assemblies.SelectMany(a => a.GetExportedTypes()).Distinct(); // one that has moved is exported by both
    }

    private static void Holds(string release, string file, IEnumerable<string> offered)
    {
        string[] now = [.. offered];
        if (Released.Recording is { } folder)
        {
            File.WriteAllLines(Path.Combine(folder, file), now);
            return;
        }
        string[] missing = Missing(File.ReadAllLines(Released.PathOf(release, file)), now);
        Assert.True(missing.Length == 0, $"release {release} offered what is missing here ({file}):\n{string.Join('\n', missing)}");
    }

    private static string[] Missing(string[] promised, string[] offered) => [.. promised.Except(offered)];
}
