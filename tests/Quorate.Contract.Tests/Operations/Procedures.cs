namespace Quorate.Contract.Tests.Operations;

/// <summary>The steps that docs/operations.md tells an operator to take.</summary>
internal static class Procedures
{
    /// <summary>Starts a cluster that notices failures sooner than the default of <see cref="Cluster"/> does.</summary>
    public static Cluster StartCluster(int count, params string[] settings) =>
        Cluster.Start(count, ["electionTimeoutMs=250", "minSessionTimeout=4s", .. settings]);

    public static QuorateMember[] Members(this Cluster cluster) => [.. cluster.Ensemble.Members.Cast<QuorateMember>()];

    public static Task UntilOkAsync(this Cluster cluster) => Task.WhenAll(cluster.Members().Select(member => member.UntilLevelAsync("ok")));

    /// <summary>Sends SIGTERM, and checks the exit code.</summary>
    public static void Terminate(this QuorateMember member) => Assert.Equal(0, member.Stop(Wait.Timeout.TotalSeconds));

    public static Task StartUntilReadyAsync(this QuorateMember member)
    {
        member.Start();
        return member.UntilLogAsync("ready: ");
    }

    /// <summary>Adds a learner to the members, and starts it with the longer list. The caller disposes it.</summary>
    public static async Task<QuorateMember> AddLearnerAsync(params QuorateMember[] members)
    {
        int[] free = Ports.Free(3);
        var learner = new QuorateMember(
            Commands.NewDirectory(),
            members.Length + 1,
            members[0].Setting,
            [.. members.Select(member => (member.Port, member.PeerPort, member.HttpPort)), (free[0], free[1], free[2])]
        )
        {
            Program = Cluster.Command,
        };
        await members[0].RepeatAsync($"members add {learner.Id} 127.0.0.1:{learner.PeerPort}", "done", "already in the configuration");
        learner.Start();
        return learner;
    }

    public static Task PromoteAsync(this QuorateMember member) =>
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
