using System.Net.Http;
using Quorate.Cli.Http;
using Quorate.Cli.Operate;
using Quorate.Http;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests what members report about each other, and which callers may request changes.</summary>
public class StatusTests
{
    [Fact]
    public async Task Every_member_reports_all_members_and_a_removed_one_reports_its_removal()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3, options => options.Storage = "memory");
        for (int id = 1; id <= 3; id++)
        {
            var status = await cluster.WaitForStatusAsync(id, s =>
                s.Members.All(m => m is { Applied: > 0, FreeBytes: > 0, Connections: 0 })
            );
            Assert.Equal(("ok", 1, 2, 5), (status.Level, status.MayFail, status.VotersNeeded, status.Nodes));
            Assert.Null(StatusText.Hint(status));
            Assert.Contains(
                ("clients", $"1 connection to {status.ZooKeeper}, 2 watches; 1 session in the cluster"),
                StatusText.About(status with { Connections = 1, Watches = 2, Sessions = 1 }, verbose: false)
            );
        }
        int leader = (await cluster.WaitForStatusAsync(1, s => s.Leader > 0)).Leader,
            gone = (leader % 3) + 1;
        await cluster[leader].RemoveAsync((byte)gone);
        var removed = await cluster.WaitForStatusAsync(gone, s => s.Role == "removed");
        Assert.Equal(("error", "this member was removed from the cluster: stop it, or add it again"), (removed.Level, removed.Summary));
        Assert.Equal(2, (await cluster.WaitForStatusAsync(leader, s => s.Members.Count == 2)).VotersNeeded);
    }

    /// <summary>The HTTP port of <c>quorate serve</c> is for operators, whose programs change the cluster through it.</summary>
    [Fact]
    public async Task A_program_can_change_the_cluster_and_a_page_of_another_site_cannot()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, o => (o.Storage, o.HttpChanges) = ("memory", "anyone"));
        var address = new Address("127.0.0.1", Ports.Free());
        var router = new PlainRouter(MemberHttp.RoutesOf(cluster[1]));
        await using var server = await HttpServer.StartAsync(new HttpEndpoint(false, address, ""), router.AnswerAsync);
        using var client = new HttpClient();
        async Task<int> PostAsync(string host, params (string Name, string Value)[] headers)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{address}/api/members/remove?id=1");
            request.Headers.Host = host;
            foreach (var (name, value) in headers)
                request.Headers.TryAddWithoutValidation(name, value);
            return (int)(await client.SendAsync(request)).StatusCode;
        }

        const int reached = 409,
            forbidden = 403; // the member refuses to remove the last member
        string own = address.ToString();
        Assert.Equal(reached, await PostAsync(own));
        Assert.Equal(reached, await PostAsync("quorate.internal:8080"));
        Assert.Equal(forbidden, await PostAsync(own, ("Origin", "https://example.com")));
        Assert.Equal(forbidden, await PostAsync(own, ("Origin", "null")));
        Assert.Equal(forbidden, await PostAsync(own, ("Sec-Fetch-Site", "same-site")));
        Assert.Equal(reached, await PostAsync(own, ("Origin", "http://" + own), ("Sec-Fetch-Site", "same-origin")));
        // DNS rebinding: the other site's name resolves to this member.
        Assert.Equal(forbidden, await PostAsync("example.com", ("Origin", "http://example.com"), ("Sec-Fetch-Site", "same-origin")));
    }
}
