using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Shell;

namespace Quorate.Release.Tests.Data;

/// <summary>How the release left a group: what it was started with, and every node that must be found.</summary>
internal sealed record KeptFacts(int Members, string[] Arguments, string Stopped, Dictionary<string, Node> Tree);

/// <summary>What a member of the release said when it opened the same data itself, before any client came.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Cluster">To which it belongs.</param>
/// <param name="Directory">The id of its data directory.</param>
/// <param name="Run">How many times it had been started.</param>
/// <param name="Sessions">How many sessions the cluster had given.</param>
internal sealed record KeptMember(int Id, string Cluster, string Directory, ulong Run, long Sessions);

/// <summary>The members of a group that a release left, run by today's code over a copy of their directories.</summary>
internal sealed partial class KeptGroup : IAsyncDisposable
{
    private const string MembersFile = ".members.json",
        MetricsFile = ".metrics.txt";
    private static readonly JsonSerializerOptions s_camelCase = new(JsonSerializerDefaults.Web) { WriteIndented = true };
    private readonly KeptCluster _cluster;

    private KeptGroup(string release, string name, KeptFacts facts, KeptCluster cluster)
    {
        (Facts, _cluster) = (facts, cluster);
        if (Released.Recording is not null)
            return;
        Left = JsonSerializer.Deserialize<KeptMember[]>(File.ReadAllText(Released.PathOf(release, name + MembersFile)), s_camelCase)!;
        LeftMetrics = File.ReadAllLines(Released.PathOf(release, name + MetricsFile));
    }

    public KeptFacts Facts { get; }

    public IReadOnlyList<KeptMember> Left { get; } = [];

    /// <summary>What the members told monitors, together.</summary>
    public IReadOnlyList<string> LeftMetrics { get; } = [];

    public IReadOnlyList<QuorateMember> Members => _cluster.Members;

    /// <summary>Every member, once it serves clients.</summary>
    public static async Task<KeptGroup> StartAsync(string release, string name)
    {
        var facts = JsonSerializer.Deserialize<KeptFacts>(File.ReadAllText(Released.PathOf(release, name + ".json")), s_camelCase)!;
        var cluster = await KeptCluster.StartAsync(Released.PathOf(release, name + ".tar.xz"), facts.Members, facts.Arguments);
        return new KeptGroup(release, name, facts, cluster);
    }

    /// <summary>The highest byte of a session's id names the member that gave it.</summary>
    public static long SessionNumber(long session) => session & 0xff_ffff_ffff_ffff;

    /// <summary>Writes what the members say now into the folder of a new release.</summary>
    public async Task RecordAsync(string name)
    {
        using var client = TreeClient.Open(Members[0].ZooKeeper);
        long given = SessionNumber(client.Session) - 1 - Members.Count; // without this one, and without those that read the trees
        var members = new List<KeptMember>();
        foreach (var member in Members)
        {
            var status = await member.StatusAsync();
            members.Add(new KeptMember(status.Id, status.Cluster, status.Directory, status.Run, given));
        }
        await File.WriteAllTextAsync(Path.Combine(Released.Recording!, name + MembersFile), JsonSerializer.Serialize(members, s_camelCase));
        await File.WriteAllLinesAsync(Path.Combine(Released.Recording!, name + MetricsFile), Metrics());
    }

    /// <summary>
    /// Names and kinds of what the members tell monitors. A leader alone tells about each of the others, so a member's number in a name
    /// says nothing.
    /// </summary>
    public string[] Metrics()
    {
        var metrics = Members.SelectMany(m => Offered.HttpLines.MetricsIn(QuorateMetrics.Prometheus(m)));
        return [.. metrics.Select(m => MemberNumber().Replace(m, "_N ")).Distinct().Order(StringComparer.Ordinal)];
    }

    [GeneratedRegex(@"_\d+ ")]
    private static partial Regex MemberNumber();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
