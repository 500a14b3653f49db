using System.Text.Json;
using System.Text.RegularExpressions;

namespace Quorate.TestKit;

/// <summary>A .typed file of the release tests: how a release ran a cluster, and what its Stored program printed for the data.</summary>
/// <param name="Arguments">The flags of <c>quorate serve</c>.</param>
/// <param name="Key">The end of the connection string, with the client key that the release derived from the cluster's secret.</param>
public sealed partial record RecordedCluster(int Members, string[] Arguments, string[] Groups, string[] Lines, string Key = "")
{
    private static readonly JsonSerializerOptions s_camelCase = new(JsonSerializerDefaults.Web);

    public static RecordedCluster Read(string release, string name) => ReadFile(Path.Join(FolderOf(release), name + ".typed"));

    /// <summary>Returns what the Stored program of a release must print for any groups that it has filled, without the versions.</summary>
    public static IEnumerable<string> LinesWithoutVersions(string release, params string[] groups)
    {
        const string prefix = "default ";
        var lines = ReadFile(Directory.GetFiles(FolderOf(release), "*.typed").Min(StringComparer.Ordinal)!)
            .Lines.Select(WithoutVersion)
            .ToList();
        var ofOneGroup = lines.Where(static line => line.StartsWith(prefix)).Select(static line => line[prefix.Length..]);
        var ofFrameworks = lines.SkipWhile(static line => !line.StartsWith("cookie:"));
        return groups.SelectMany(group => ofOneGroup.Select(line => $"{group} {line}")).Concat(ofFrameworks);
    }

    /// <summary>Removes the versions, times and random values, which differ between runs, from a printed line.</summary>
    public static string WithoutVersion(string line) => Version().Replace(line, "");

    private static string FolderOf(string release) => Checkout.PathOf($"tests/Quorate.Release.Tests/Released/{release}/typed");

    private static RecordedCluster ReadFile(string path) =>
        JsonSerializer.Deserialize<RecordedCluster>(File.ReadAllText(path), s_camelCase)!;

    [GeneratedRegex(@"(?<=\])@\d+|(?<= history) \S+(?=: )|(?<=^bank: .*); [-0-9a-f]{36} .*")]
    private static partial Regex Version();
}
