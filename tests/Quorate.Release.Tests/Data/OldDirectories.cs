namespace Quorate.Release.Tests.Data;

/// <summary>Runs current members on a copy of the data directories that a release wrote.</summary>
internal static class OldDirectories
{
    /// <summary>Long enough to keep the leader while other tests use the processors.</summary>
    private const int ElectionTimeoutMs = 500;

    /// <summary>Unpacks the directories into the cluster's directory, and returns the options of each member.</summary>
    /// <param name="arguments">The flags of <c>quorate serve</c> with which the release ran. The members get new ports.</param>
    public static QuorateOptions[] Unpack(this EmbeddedCluster cluster, string archive, int count, string[] arguments)
    {
        ChildProcess.Run(["tar", "-x", "-J", "-f", archive, "-C", cluster.PathOf("")]).AssertSuccess();
        int[] ids = [.. Enumerable.Range(1, count)];
        string keys = File.Exists(cluster.PathOf("group.keys")) ? cluster.PathOf("group.keys") : "";
        bool joins = arguments.Contains("--cluster-name");
        string[] peers = joins ? [.. Ports.Free(count).Select(static port => $"127.0.0.1:{port}")] : [];
        string members = count > 1 && keys == "" && !joins ? EmbeddedCluster.MemberList(ids) : "";
        return [.. ids.Select(OptionsOf)];

        QuorateOptions OptionsOf(int id)
        {
            var options = new QuorateOptions
            {
                Data = cluster.PathOf($"d{id}"),
                ZooKeeper = "127.0.0.1:0",
                Members = members,
                Keys = keys,
            };
            if (joins)
                (options.Join, options.Peer) = (string.Join(',', peers), peers[id - 1]);
            else
                options.Id = id;
            Apply(arguments, options);
            if (count > 1 && options.Protocol is "raft" or "multi-paxos" or "zab")
                options.ElectionTimeoutMs = ElectionTimeoutMs;
            return options;
        }
    }

    /// <summary>Starts members with the specified options, and waits until all are ready.</summary>
    public static Task StartMembersAsync(this EmbeddedCluster cluster, IEnumerable<QuorateOptions> members)
    {
        foreach (var options in members)
            cluster.Add(options);
        return cluster.StartAllAsync();
    }

    private static void Apply(string[] arguments, QuorateOptions options)
    {
        foreach (string[] flag in arguments.Chunk(2))
        {
            string[] setting = flag[0] == "--set" ? flag[1].Split('=', 2) : [flag[0][2..], flag[1]];
            Assert.Null(Settings.Find(setting[0])!.Put(options, setting[1]));
        }
    }
}
