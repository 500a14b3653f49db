namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/run/backup.md, "Copies that are not a backup", and docs/run/troubleshooting.md, "History conflicts".</summary>
public sealed class OlderCopyTests
{
    /// <summary>A recovered cluster or partition refuses clients for this long. No test needs a session to last.</summary>
    private const string ShortSessions = "maxSessionTimeout=4s";

    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos"), FullData("totem")]
    public async Task After_an_older_copy_has_joined_a_quorum_all_members_stop_until_the_operator_chooses_a_history(string protocol)
    {
        using var cluster =
            protocol == "totem"
                ? ProcessCluster.Start(3, new ClusterOptions { Protocol = protocol, Settings = [ShortSessions] })
                : Procedures.StartCluster(3, ShortSessions, $"protocol={protocol}");
        var (witness, copied) = (cluster[0], cluster[1]);
        await PutAsync(witness, "b", "default", "0");
        cluster[2].Kill();
        copied.Terminate();
        string copy = Copy(copied);
        copied.Start();
        await PutAsync(witness, "b", "default", "10");
        copied.Kill();
        witness.Terminate(); // killed at once, it may not have saved the history of that write (history.md §6)
        copied.Data = copy;
        await WriteSecondHistoryAsync(cluster, "default");

        foreach (var member in cluster.Members)
        {
            await member.UntilLevelAsync("error", "stop all members, run `quorate recover --data DIR` at the member whose data you want");
            await member.UntilLogAsync("history conflict: the cluster's log differs");
            await member.UntilMetricAsync("quorate_history_conflicts", 1);
            await member.UntilMetricAsync("quorate_history_stopped", 1);
            (await member.SendAsync("GET /health/ready")).Expect(503);
            (await member.SendAsync("GET " + Entry("b", "default"))).Expect(503, "because of a conflict");
        }
        await cluster[2].UntilAsync("/api/overview", response => response.Body.Contains("\"history-conflict\""));

        foreach (var member in cluster.Members)
            member.Terminate();
        Commands.Run($"recover --data {cluster[0].Data} --yes").Expect(0);
        MoveAway(cluster[1]);
        MoveAway(cluster[2]);
        await AssertFirstHistoryAsync(cluster, "default", start: cluster.Members);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_remedy_for_a_partition_keeps_the_chosen_history()
    {
        using var cluster = Procedures.StartCluster(3, ShortSessions, "groups=orders=1");
        await cluster[0].UntilHoldsAsync("orders", count => count == 1);
        var (witness, copied, lagging) = (cluster[0], cluster[1], cluster[2]);
        await LoseLastWriteAsync(cluster, "orders");
        await witness.UntilLevelAsync("error", "members 2 and 3");
        witness.Terminate();
        await WriteSecondHistoryAsync(cluster, "orders");
        await witness.UntilLevelAsync("warning", "choose the history to keep");
        await lagging.UntilLevelAsync("warning", "choose the history to keep");

        foreach (var member in new[] { copied, lagging })
        {
            member.Terminate();
            MoveAway(member);
            await member.StartUntilReadyAsync();
        }
        await cluster.RepeatAsync("groups --json", "quorate recover --data DIR --group orders");
        witness.Terminate();
        Commands.Run($"recover --data {witness.Data} --group orders --yes").Expect(0);
        await AssertFirstHistoryAsync(cluster, "orders", start: [witness]);
    }

    [Fact]
    public async Task A_copy_that_lacks_only_the_last_writes_loses_none_after_it_has_met_the_member_that_has_them()
    {
        using var cluster = Procedures.StartCluster(3, ShortSessions);
        var (witness, copied, lagging) = (cluster[0], cluster[1], cluster[2]);
        await LoseLastWriteAsync(cluster, "default");

        copied.Start();
        await copied.UntilLogAsync("is an older copy of this member's data directory");
        await witness.UntilLevelAsync("error", "came back without current data");
        (await witness.UntilAsync(Entry("b", "default"), response => response.Body.Contains("because of a conflict"))).Expect(503);
        witness.Kill();
        lagging.Start();
        await copied.UntilLogAsync("the other members are not a quorum");
        await lagging.UntilLevelAsync("error", "came back without current data");
        (await lagging.SendAsync("GET /health/ready")).Expect(503);
        await AssertFirstHistoryAsync(cluster, "default", start: [witness]);
    }

    /// <summary>Stops member 3, and then member 2, whose directory is replaced by a copy from just before the last write.</summary>
    private static async Task LoseLastWriteAsync(ProcessCluster cluster, string group)
    {
        var (witness, copied) = (cluster[0], cluster[1]);
        await PutAsync(witness, "b", group, "0");
        cluster[2].Kill();
        await PutAsync(witness, "b", group, "1");
        await PutAsync(witness, "b", "default", "1");
        await witness.UntilStatusAsync(status => status.GetProperty("sessions").GetInt32() == 1); // the root is idle from here on
        string copy = Copy(copied);
        await PutAsync(witness, "b", group, "10");
        copied.Kill();
        copied.Data = copy;
    }

    /// <summary>Writes at members 2 and 3, and then starts member 1.</summary>
    private static async Task WriteSecondHistoryAsync(ProcessCluster cluster, string group)
    {
        cluster[1].Start();
        cluster[2].Start();
        await PutAsync(cluster[2], "later", group, "1");
        cluster[0].Start();
    }

    private static async Task AssertFirstHistoryAsync(ProcessCluster cluster, string group, IEnumerable<ClusterMember> start)
    {
        foreach (var member in start)
            member.Start();
        await cluster.UntilOkAsync();
        foreach (var member in cluster.Members)
        {
            (await member.UntilAsync(Entry("b", group), response => response.Code < 500)).Expect(200, "10");
            (await member.UntilAsync(Entry("later", group), response => response.Code < 500)).Expect(404);
            await member.UntilMetricAsync("quorate_history_conflicts", 0);
        }
    }

    private static string Entry(string key, string group) => $"/api/maps/stock/{key}?group={group}";

    private static Task PutAsync(ClusterMember member, string key, string group, string value) =>
        Wait.UntilAsync(async () => (await member.SendAsync("PUT " + Entry(key, group), value)).Code == 200, details: member.Output);

    private static string Copy(ClusterMember member)
    {
        // A running member may rename a file while it is copied.
        string[] command = ["/bin/sh", "-c", "rm -rf \"$0.copy\" && cp -R \"$0\" \"$0.copy\"", member.Data];
        Wait.Until(() => ChildProcess.Run(command).Code == 0, "the directory is copied");
        return member.Data + ".copy";
    }

    private static void MoveAway(ClusterMember member) => Directory.Move(member.Data, member.Data + ".kept");
}
