using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Dev;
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
    private const string MembersFile = ".members.json", MetricsFile = ".metrics.txt";
    private static readonly JsonSerializerOptions s_camelCase = new(JsonSerializerDefaults.Web) { WriteIndented = true };
    private readonly DirectoryInfo _copy = Directory.CreateTempSubdirectory("quorate-release-tests-");

    private KeptGroup(string release, string name)
    {
        Facts = JsonSerializer.Deserialize<KeptFacts>(File.ReadAllText(Released.PathOf(release, name + ".json")), s_camelCase)!;
        if (Released.Recording is not null) return;
        Left = JsonSerializer.Deserialize<KeptMember[]>(File.ReadAllText(Released.PathOf(release, name + MembersFile)), s_camelCase)!;
        LeftMetrics = File.ReadAllLines(Released.PathOf(release, name + MetricsFile));
    }

    public KeptFacts Facts { get; }

    public IReadOnlyList<KeptMember> Left { get; } = [];

    /// <summary>What the members told monitors, together.</summary>
    public IReadOnlyList<string> LeftMetrics { get; } = [];

    public List<QuorateMember> Members { get; } = [];

    /// <summary>Every member, once it serves clients.</summary>
    public static async Task<KeptGroup> StartAsync(string release, string name)
    {
        var group = new KeptGroup(release, name);
        try
        {
            await UnpackAsync(Released.PathOf(release, name + ".tar.xz"), group._copy);
            string addresses = group.Facts.Members == 1 ? "" : Addresses(group.Facts.Members);
            for (int id = 1; id <= group.Facts.Members; id++)
            {
                var member = new QuorateMember(group.OptionsOf(id, addresses), NullLogger.Instance);
                group.Members.Add(member);
                member.Start();
            }
            foreach (var member in group.Members)
            {
                var first = await Task.WhenAny(member.Serving, member.Ended).WaitAsync(TimeSpan.FromSeconds(60));
                if (first == member.Ended) throw new InvalidOperationException($"member {member.Options.Id} ended", await member.Ended);
            }
            return group;
        }
        catch
        {
            await group.DisposeAsync();
            throw;
        }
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

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Members.Select(m => m.DisposeAsync().AsTask()));
        _copy.Delete(recursive: true);
    }

    /// <summary>The flags of `serve` that the release was given, as options.</summary>
    public static QuorateOptions OptionsOf(int id, DirectoryInfo copy, string[] arguments)
    {
        var options = new QuorateOptions { Id = id, Data = Path.Combine(copy.FullName, $"d{id}"), ZooKeeper = "127.0.0.1:0" };
        for (int i = 0; i < arguments.Length; i += 2)
        {
            var (flag, value) = (arguments[i], arguments[i + 1]);
            string[] given = flag == "--set" ? value.Split('=', 2) : [flag[2..], value];
            Assert.Null(Settings.Find(given[0])!.Put(options, given[1]));
        }
        return options;
    }

    private QuorateOptions OptionsOf(int id, string addresses)
    {
        var options = OptionsOf(id, _copy, Facts.Arguments);
        string keys = Path.Combine(_copy.FullName, "group.keys");
        if (File.Exists(keys)) options.Keys = keys;
        else options.Members = addresses;
        return options;
    }

    /// <summary>The members move to other ports, as any group may.</summary>
    public static string Addresses(int count) =>
        string.Join(',', Enumerable.Range(1, count).Select(static id => $"{id}={LocalCluster.Loopback(PortClaims.Claim(1)!.Value)}"));

    /// <summary>A journal is mostly room that was never written: tar leaves it out on the disk too.</summary>
    public static async Task UnpackAsync(string archive, DirectoryInfo into)
    {
        var start = new ProcessStartInfo("tar", ["-x", "-J", "-f", archive, "-C", into.FullName]) { RedirectStandardError = true };
        using var tar = Process.Start(start)!;
        string error = await tar.StandardError.ReadToEndAsync();
        await tar.WaitForExitAsync();
        Assert.True(tar.ExitCode == 0, $"tar (with xz) could not unpack {archive}: {error}");
    }
}
