namespace Quorate.Contract.Tests.Operations;

/// <summary>The steps that docs/run/operations.md tells an operator to take.</summary>
internal static class Procedures
{
    /// <summary>Starts a cluster that notices failures sooner than the default of <see cref="ContractCluster"/> does.</summary>
    public static ProcessCluster StartCluster(int count, params string[] settings) =>
        ContractCluster.Start(count, ["electionTimeoutMs=500", "minSessionTimeout=4s", .. settings]);

    /// <summary>Starts one member whose sessions are short, because a restored, lost or deleted partition waits until they end.</summary>
    public static ProcessCluster StartMemberWithShortWaits(params string[] settings) =>
        StartCluster(1, ["electionTimeoutMs=150", "maxSessionTimeout=4s", .. settings]);

    public static Task UntilOkAsync(this ProcessCluster cluster) =>
        Task.WhenAll(cluster.Members.Select(member => member.UntilLevelAsync("ok")));

    /// <summary>Sends SIGTERM, and checks the exit code.</summary>
    public static void Terminate(this ClusterMember member) => Assert.Equal(0, member.Stop(Wait.Timeout.TotalSeconds));

    public static Task StartUntilReadyAsync(this ClusterMember member)
    {
        member.Start();
        return member.UntilLogAsync("ready: ");
    }

    /// <summary>Adds a learner to the members, and starts it with the longer list. The caller disposes it.</summary>
    public static async Task<ClusterMember> AddLearnerAsync(this ProcessCluster cluster)
    {
        var learner = cluster.CreateJoiningMember();
        await cluster[0].RepeatAsync($"members add {learner.Id} 127.0.0.1:{learner.PeerPort}", "done", "already in the configuration");
        learner.Start();
        return learner;
    }

    public static Task PromoteAsync(this ClusterMember member) =>
        member.RepeatAsync($"members promote {member.Id}", "done", "already a voter");

    public static async Task<QuorateGroupView> GroupAsync(this QuorateClient client, string name) =>
        (await client.Groups.ListAsync()).Single(group => group.Name == name);

    /// <summary>Writes 32 maps, which reach every partition of a small group.</summary>
    public static Task FillAsync(this QuorateGroup group) =>
        Task.WhenAll(Enumerable.Range(0, 32).Select(i => group.GetMap<string, byte[]>($"map{i}").SetAsync("key", ValueOf(i))));

    public static Task AssertFilledAsync(this QuorateGroup group) =>
        Task.WhenAll(
            Enumerable
                .Range(0, 32)
                .Select(async i => Assert.Equal(ValueOf(i), await group.GetMap<string, byte[]>($"map{i}").GetValueOrDefaultAsync("key")))
        );

    private static byte[] ValueOf(int i) => [.. Enumerable.Repeat((byte)i, 10_000)];
}
