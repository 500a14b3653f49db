using System.Net;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Three members with a users file.</summary>
public sealed class AccessTests
{
    [Fact]
    public async Task With_users_every_member_serves_every_group_over_http()
    {
        string users = Path.Combine(Scratch.NewDirectory(), "users");
        await File.WriteAllTextAsync(users, "anyone - write=*\n");
        using var members = ProcessCluster.Start(3, new ClusterOptions { Arguments = ["--users", users, "--set", "httpChanges=anyone"] });
        Run(members, "groups", "create", "single", "--replicas", "1", "--partitions", "1");

        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        foreach (var member in members.Members) // two of them must use the member that holds the group
        {
            using var value = new StringContent("1");
            using var put = await http.PutAsync(new Uri($"http://{member.HttpAddress}/api/maps/stock/bolts?group=single"), value);
            Assert.True(put.StatusCode == HttpStatusCode.OK, await put.Content.ReadAsStringAsync() + members.Output());
        }
        Assert.DoesNotContain("password is wrong", members.Output(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_audit_log_has_gossip_writes_and_the_sender_of_a_change_of_the_members()
    {
        string audit = Path.Combine(Scratch.NewDirectory(), "audit");
        using var members = ProcessCluster.Start(1, new ClusterOptions { Arguments = ["--audit-log", audit] });
        Run(members, "groups", "create", "loose", "--protocol", "gossip");
        Run(members, "gossip", "put", "rooms", "kitchen", "Ada", "--group", "loose");
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        string remove = $"http://{members[0].HttpAddress}/api/members/remove?id=7";
        (await http.PostAsync(new Uri(remove), null)).Dispose();
        members[0].Stop(60);

        string lines = await File.ReadAllTextAsync(audit);
        foreach (string what in new[] { "gossip write", "member remove", "http post" })
            Assert.Matches($"\"from\":\"127.0.0.1:[0-9]+\",\"what\":\"{what}\"", lines);
    }

    private static void Run(ProcessCluster members, params string[] arguments) => members.Run(arguments).AssertSuccess();
}
