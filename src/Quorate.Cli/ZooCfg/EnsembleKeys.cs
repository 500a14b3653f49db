using System.Globalization;
using System.Numerics;
using System.Text;
using Quorate.Backups;

namespace Quorate.Cli.ZooCfg;

/// <summary>Applies the list of servers, <c>myid</c>, and groups and weights.</summary>
internal static class EnsembleKeys
{
    private static readonly ZooKey s_myId = new(["myid"], ZooKeyKind.Honored, ZooKeyScope.File, "this server's ID");

    /// <summary>Sets the members. Returns this server's own line, if it has one.</summary>
    /// <param name="fallbackId">The ID to use if there is no myid file.</param>
    public static ServerLine? Apply(ZooConfiguration zoo, ZooEntry? fallbackId)
    {
        var compatibility = zoo.Options.Compatibility;
        int problems = zoo.Problems.Count();
        if (zoo["dynamicConfigFile"] is { } dynamic)
            zoo.Try(() => ReadDynamicFile(zoo, dynamic));
        else
            compatibility.ConfigVersion = JavaNumbers.ParseHex(zoo["version"]?.Value ?? "") ?? 0;
        zoo.Try(() => compatibility.ServerId = ReadId(zoo, fallbackId));
        var servers = ReadServers(zoo);
        bool mayStandAlone = zoo.Flag("standaloneEnabled", true);
        bool onAllAddresses = zoo.Flag("quorumListenOnAllIPs");
        zoo.Set("allowReconfig", zoo.Flag("reconfigEnabled"), "reconfigEnabled");
        var own = servers.Find(server => server.Id == compatibility.ServerId);
        if (zoo.Problems.Count() > problems || (mayStandAlone && servers is [] or [{ IsObserver: false }]))
            return own;
        compatibility.Servers = servers;
        if (servers.Count == 0)
            zoo["standaloneEnabled"]!.Refuse("no server is listed; add server.N lines, or remove this setting");
        else if (EnsembleSettings.Apply(zoo.Options, onAllAddresses) is { } wrong)
            zoo.Refuse($"{zoo.Origin}: {wrong}");
        else if (zoo.WithPrefix("group.").Concat(zoo.WithPrefix("weight.")).Any())
            ApplyGroups(zoo, servers);
        return own;
    }

    /// <summary>Lets the last server of an ensemble keep its ID. Any other standalone server is member 1.</summary>
    public static void Conclude(ZooConfiguration zoo, SettingsReader higher)
    {
        var options = zoo.Options;
        if (higher.IsGiven("id") || options.Members.Length > 0 || options.Compatibility.ServerId is not { } serverId)
            return;
        var id = ServerLine.MemberIdOf(serverId);
        if (id.Value != options.Id && options.Data.Length > 0 && new RestoreDirectory(options.Data).ReadIdentity()?.Self == id)
            options.Id = id.Value;
    }

    private static bool IsDynamic(ZooEntry entry) => !entry.IsOption && entry.Key.Split('.') is ["server" or "group" or "weight", _, ..];

    private static void ReadDynamicFile(ZooConfiguration zoo, ZooEntry file)
    {
        foreach (var entry in zoo.Entries.Where(IsDynamic))
            entry.Refuse($"dynamicConfigFile is set; move this line to {file.Value}");
        foreach (var entry in JavaProperties.Parse(ConfigText.Read(file.Value, Encoding.Latin1), line => new(file.Value, line)))
        {
            zoo.Add(entry);
            if (!IsDynamic(entry))
                entry.Refuse("a dynamic file contains only server, group and weight lines; move this line to zoo.cfg");
        }
        zoo.Options.Compatibility.ConfigVersion = JavaNumbers.ParseHex(Path.GetExtension(file.Value).TrimStart('.')) ?? 0;
    }

    private static long? ReadId(ZooConfiguration zoo, ZooEntry? fallback)
    {
        string directory = zoo.Options.Compatibility.DataDir;
        string path = Path.Join(directory, "myid");
        var entry = directory.Length > 0 && File.Exists(path) ? new ZooEntry("myid", ConfigText.FirstLine(path).Trim(), path) : fallback;
        if (entry is null)
            return null;
        entry.Row = s_myId;
        entry.Mark(ZooStatus.Honored, s_myId.About);
        zoo.Report(entry);
        long? id = JavaNumbers.Parse(entry.Value);
        if (id is null)
            entry.Refuse($"'{entry.Value}' is not a number; write the N of this server's server.N line");
        return id;
    }

    private static List<ServerLine> ReadServers(ZooConfiguration zoo)
    {
        var servers = new SortedDictionary<long, ServerLine>();
        foreach (var (id, entry) in Numbered(zoo, "server."))
        {
            if (ServerLine.Parse(id, entry.Value, out string reason) is not { } line)
                entry.Refuse(reason);
            else if (!servers.TryAdd(id, line))
                entry.Refuse($"server {id} is listed twice; remove one of the lines");
            else if (line.HasMoreAddresses)
                entry.Warn("only the first of the addresses is used");
            else
                entry.Mark(ZooStatus.Honored, $"{(line.IsObserver ? "learner" : "voter")} with member ID {line.MemberId.Value}");
        }
        return [.. servers.Values];
    }

    private static IEnumerable<(long Number, ZooEntry Entry)> Numbered(ZooConfiguration zoo, string prefix)
    {
        foreach (var entry in zoo.WithPrefix(prefix))
        {
            if (JavaNumbers.Parse(entry.Key[prefix.Length..]) is { } number)
                yield return (number, entry);
            else
                entry.Refuse($"the key must have a number, as in {prefix}1");
        }
    }

    /// <summary>Maps groups to zones. In both rules, a quorum has more than half of the weight in more than half of the groups.</summary>
    private static void ApplyGroups(ZooConfiguration zoo, List<ServerLine> servers)
    {
        var weights = servers.ToDictionary(static s => s.Id, static s => s.IsObserver ? 0L : 1L);
        var groups = new Dictionary<long, long>();
        foreach (var (id, entry) in Numbered(zoo, "weight."))
            weights[id] = zoo.Number(entry.Key, 0, long.MaxValue) ?? 1;
        foreach (var (group, entry) in Numbered(zoo, "group."))
        {
            foreach (string part in entry.Value.TrimEnd(':').Split(':'))
            {
                if (servers.Find(s => s.Id == JavaNumbers.Parse(part)) is not { } server || (server.IsObserver && weights[server.Id] > 0))
                    entry.Refuse($"'{part}' is not the ID of a participant; write the IDs as in 1:2:3");
                else if (!groups.TryAdd(server.Id, group))
                    entry.Refuse($"server {part} is in two groups; remove it from one");
            }
        }
        long[] voters = [.. servers.Where(static s => !s.IsObserver).Select(static s => s.Id)];
        foreach (long id in voters.Except(groups.Keys))
            zoo.Refuse($"{zoo.Origin}: server {id} is in no group; add it to a group.N line");
        var zones = voters.ToLookup(id => groups.GetValueOrDefault(id));
        foreach (var zone in zones)
        {
            long divisor = (long)zone.Aggregate(BigInteger.Zero, (common, id) => BigInteger.GreatestCommonDivisor(common, weights[id]));
            foreach (long id in zone)
                weights[id] /= Math.Max(1, divisor);
        }
        foreach (long id in voters.Where(id => weights[id] > byte.MaxValue))
            zoo.Refuse($"{zoo.Origin}: weight.{id} is too large; use weights from 0 to {byte.MaxValue}");
        string[] keys = [.. zoo.WithPrefix("group.").Concat(zoo.WithPrefix("weight.")).Select(static e => e.Key)];
        bool isMajority = (zones.Count == 1 || zones.Count == voters.Length) && voters.All(id => weights[id] == 1);
        var members = voters.Select(id =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"{ServerLine.MemberIdOf(id).Value}=g{groups.GetValueOrDefault(id)}*{Math.Min(weights[id], byte.MaxValue)}"
            )
        );
        zoo.Set("quorums", isMajority ? "majority" : "zones:" + string.Join(',', members), keys);
        if (!isMajority)
            zoo.Set("protocol", "zab");
    }
}
