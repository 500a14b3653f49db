using System.Diagnostics;
using System.Globalization;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Signatures;

namespace Quorate.Commands;

/// <summary>The addresses and directories of a cluster on this machine. Starts its members as child processes.</summary>
internal sealed class LocalCluster(int count, string directory, int zookeeperPort, int peerPort, int httpPort, IReadOnlyList<string> sets)
{
    private static readonly string?[] s_perMemberSettings =
        ["id", "members", "keys", "peer", "data", "zookeeper", "http", "pidFile", "record", "recordKey"];

    public int Count => count;
    public string Directory => directory;

    public static string Loopback(int port) => "127.0.0.1:" + port.ToString(CultureInfo.InvariantCulture);

    public Address ZooKeeper(int index) => new("127.0.0.1", zookeeperPort + index);

    public Address Http(int index) => new("127.0.0.1", httpPort + index);

    public string DataOf(int index) => Path.Combine(directory, (index + 1).ToString(CultureInfo.InvariantCulture));

    /// <summary>Three runs of free ports next to one another, for so many members.</summary>
    public static (int ZooKeeper, int Peer, int Http) FreePorts(int count) => PortClaims.Claim(3 * count) is { } at
        ? (at, at + count, at + (2 * count)) : throw new CommandException("no free ports were found on 127.0.0.1", 1);

    /// <summary>The common keys file of a pbft cluster.</summary>
    public string KeysFile => Path.Combine(directory, "group.keys");

    /// <summary>Before the first start: makes the members' keys where their protocol needs some and none were made here yet.</summary>
    public void CreateKeys()
    {
        if (!IsKeyed) return;
        try
        {
            LocalKeys.Create(KeysFile, count, Of("storage") ?? "disk", DataOf, i => new Address("127.0.0.1", peerPort + i), [.. sets.Where(IsRule)]);
        }
        catch (CommandException error)
        {
            throw new CommandException(error.Message + " (--fresh empties the data directories)");
        }
    }

    /// <summary>Returns whether a setting is a group rule, which is stored in the keys file instead of being passed to a member.</summary>
    private bool IsRule(string set) => IsKeyed && GroupRules.Names.Contains(set.Split('=')[0]);

    private bool IsKeyed => LocalKeys.AreNeededBy(Of("protocol") ?? "raft");

    /// <summary>What the members are told of a setting; null when nothing.</summary>
    private string? Of(string setting) => sets.LastOrDefault(s => s.StartsWith(setting + "=", StringComparison.Ordinal))?[(setting.Length + 1)..];

    public void DeleteData()
    {
        if (File.Exists(KeysFile)) File.Delete(KeysFile);
        for (int i = 0; i < count; i++)
            if (System.IO.Directory.Exists(DataOf(i))) System.IO.Directory.Delete(DataOf(i), recursive: true);
    }

    /// <summary>Starts a member that stops when this process exits. <paramref name="under"/> is an optional wrapper command.</summary>
    public Process Start(int index, params IReadOnlyList<string> under)
    {
        System.IO.Directory.CreateDirectory(directory);
        string[] command = [.. under, Environment.ProcessPath!];
        var start = new ProcessStartInfo(command[0]) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false };
        foreach (string argument in command.Skip(1).Concat(Arguments(index))) start.ArgumentList.Add(argument);
        // Per-member settings must not be inherited from the environment.
        foreach (string key in start.Environment.Keys.Where(IsPerMemberSetting).ToArray()) start.Environment.Remove(key);
        return Process.Start(start)!;
    }

    private IEnumerable<string> Arguments(int index)
    {
        string id = (index + 1).ToString(CultureInfo.InvariantCulture);
        yield return "serve";
        yield return "--id";
        yield return id;
        yield return "--data";
        yield return DataOf(index);
        yield return "--zookeeper";
        yield return ZooKeeper(index).ToString();
        yield return "--http";
        yield return Http(index).ToString();
        yield return "--until-input-ends";
        if (IsKeyed)
        {
            yield return "--keys";
            yield return KeysFile;
        }
        else if (count > 1)
        {
            yield return "--members";
            yield return string.Join(',', Enumerable.Range(0, count).Select(i => (i + 1).ToString(CultureInfo.InvariantCulture) + "=" + Loopback(peerPort + i)));
        }
        long min = new WindowCapacity(Limits.StreamWindowBytes, Limits.MaxEntryBytes, Limits.SegmentBytes).MinSegmentBytes(count);
        if (min > Limits.SegmentBytes)
        {
            yield return "--set"; // nine members do not fit into the default; a --set of the user's comes behind it and wins
            yield return "segmentBytes=" + min.ToString(CultureInfo.InvariantCulture);
        }
        foreach (string set in sets.Where(s => !IsRule(s)))
        {
            yield return "--set";
            yield return set;
        }
    }

    private static bool IsPerMemberSetting(string variable) =>
        EnvironmentSettings.Of([new(variable, "")]).Any(g => s_perMemberSettings.Contains(Settings.Find(g.Name)?.Name));
}
