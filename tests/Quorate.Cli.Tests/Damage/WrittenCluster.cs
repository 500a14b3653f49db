namespace Quorate.Cli.Tests.Damage;

/// <summary>The data directories that a command has left, and what a member must serve from them.</summary>
/// <param name="Images">The directory of each member, beginning with member 1. Null stands for an empty one.</param>
/// <param name="Versions">The highest version that was issued in each group whose data must be there.</param>
internal sealed record WrittenCluster(DirectoryImage?[] Images, Dictionary<string, long> Versions)
{
    public const string Root = "default";
    public const string ClusterName = "shop";
    public const string Gossip = "gossip";
    public const string Mapped = "mapped";
    public const string Memory = "memory";
    public const int SegmentBytes = 24 * 1024 * 1024; // the least that 0.1.1 accepts for three members

    /// <summary>Gets the id of the member whose files are damaged.</summary>
    public int Target { get; init; } = 1;

    /// <summary>Gets the member list, which is empty for a member that has always been alone.</summary>
    public string Members { get; init; } = "";

    public bool Joins { get; init; }

    public string Storage { get; init; } = "disk";

    /// <summary>Gets the values of the map in each group.</summary>
    public string[] Values { get; init; } = ["a", "b", "c"];

    public DirectoryImage TargetImage => Images[Target - 1]!;

    public bool IsRestored => TargetImage.Files.Any(static file => file.Name == "restore.pending");

    /// <summary>Gets the same cluster after a restart, which the groups in memory do not survive.</summary>
    public WrittenCluster Restarted => this with { Versions = Versions.Where(static v => v.Key is not (Memory or Gossip)).ToDictionary() };

    public static QuorateMap<int, string> MapOf(QuorateClient client, string group) => client.GetGroup(group).GetMap<int, string>("map");

    /// <summary>Creates a group at each storage level, and writes the values to all groups.</summary>
    public static async Task<WrittenCluster> WriteAsync(QuorateClient client, int diskReplicas = 0)
    {
        var written = new WrittenCluster([], []);
        (string Name, string Protocol)[] groups = [("disk", "raft"), (Mapped, "multi-paxos"), (Memory, "zab")];
        foreach (var (name, protocol) in groups)
        {
            var options = new QuorateGroupOptions
            {
                Partitions = 1,
                Protocol = protocol,
                Storage = name,
            };
            options.Replicas = name == "disk" ? diskReplicas : 0;
            await client.Groups.CreateAsync(name, options);
        }
        await client.Groups.CreateAsync(Gossip, new QuorateGroupOptions { Protocol = Gossip });
        await client.GetGossip(Gossip).GetCounter("count").AddAsync(written.Values.Length);
        foreach (string group in groups.Select(static g => g.Name).Prepend(Root))
        foreach (var (key, value) in written.Values.Index())
            written.Versions[group] = await MapOf(client, group).SetAsync(key, value);
        written.Versions[Gossip] = 0;

        // Damage to the last batch of a journal looks like a torn write (faults.md, Limits), so no checked value may be in it.
        foreach (string group in new[] { Root, Mapped })
            await client.GetGroup(group).GetCounter("last").IncrementAsync();
        return written;
    }

    public WrittenCluster In(params string?[] directories) =>
        this with
        {
            Images = [.. directories.Select(static data => data is null ? null : new DirectoryImage(data))],
        };

    public void Configure(QuorateOptions options)
    {
        (options.SegmentBytes, options.Storage) = (SegmentBytes, Storage);
        options.ElectionTimeoutMs = Members.Length > 0 ? EmbeddedCluster.ElectionTimeoutMs : 250;
        options.MinSessionTimeout = options.MaxSessionTimeout = 8 * options.ElectionTimeoutMs;
        if (!Joins)
            return;
        options.Join = options.Peer = $"127.0.0.1:{Ports.Free()}";
        (options.ClusterName, options.Voters, options.FormingDelayMs) = (ClusterName, 1, 1000);
    }
}
