using System.Net;
using Quorate.Interop.Tests.Ground;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Three members with a users file.</summary>
public sealed class AccessTests
{
    [Fact]
    public async Task With_users_every_member_serves_every_group_over_http()
    {
        string scratch = Directory.CreateDirectory(Path.Combine(Mode.Scratch, "access")).FullName;
        string users = Path.Combine(scratch, "users");
        await File.WriteAllTextAsync(users, "anyone - write=*\n");
        using var members = Ensemble.Start(zookeeper: false, 3, new Setting { More = ["--users", users, "--set", "httpChanges=anyone"] });
        Run(members, "groups", "create", "single", "--replicas", "1", "--partitions", "1");

        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        foreach (var member in members.Members.Cast<QuorateMember>()) // two of them must use the member that holds the group
        {
            using var value = new StringContent("1");
            using var put = await http.PutAsync(new Uri($"http://127.0.0.1:{member.HttpPort}/api/maps/stock/bolts?group=single"), value);
            Assert.True(put.StatusCode == HttpStatusCode.OK, await put.Content.ReadAsStringAsync() + members.Words());
        }
        Assert.DoesNotContain("password is wrong", members.Words(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_audit_log_has_gossip_writes_and_the_sender_of_a_change_of_the_members()
    {
        string scratch = Directory.CreateDirectory(Path.Combine(Mode.Scratch, "audited")).FullName,
            audit = Path.Combine(scratch, "audit");
        File.Delete(audit);
        using var members = Ensemble.Start(zookeeper: false, 1, new Setting { More = ["--audit-log", audit] });
        Run(members, "groups", "create", "loose", "--protocol", "gossip");
        Run(members, "gossip", "put", "rooms", "kitchen", "Ada", "--group", "loose");
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
        string remove = $"http://127.0.0.1:{((QuorateMember)members[0]).HttpPort}/api/members/remove?id=7";
        (await http.PostAsync(new Uri(remove), null)).Dispose();
        members[0].Stop(60);

        string lines = await File.ReadAllTextAsync(audit);
        foreach (string what in new[] { "gossip write", "member remove", "http post" })
            Assert.Matches($"\"from\":\"127.0.0.1:[0-9]+\",\"what\":\"{what}\"", lines);
    }

    private static void Run(Ensemble members, params string[] words)
    {
        string scratch = Path.Combine(Mode.Scratch, "access-command");
        var (code, output, error) = Child.Run(scratch, [Mode.Quorate, .. words, "--servers", members.Servers], 60);
        Assert.True(code == 0, output + error + members.Words());
    }
}
