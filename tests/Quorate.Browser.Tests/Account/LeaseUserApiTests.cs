using System.Text.Json.Nodes;

namespace Quorate.Browser.Tests.Account;

/// <summary>Checks at real members that a lease belongs to the signed-in user that has taken it.</summary>
public sealed class LeaseUserApiTests
{
    [Fact]
    public async Task Only_its_user_renews_or_ends_a_lease_at_any_member()
    {
        using var cluster = new TestCluster(2);
        const string Permissions = " read=report write=report hold=report";
        await cluster.StartAsync("users=" + SignInApiTests.WriteUsers(cluster.PathOf("users"), "ann" + Permissions, "bob" + Permissions));
        var ann = new ApiCaller(cluster, await cluster.SignInAsync("ann"));
        var annElsewhere = new ApiCaller(cluster, await cluster.SignInAsync("ann", 2), 2);
        var bob = new ApiCaller(cluster, await cluster.SignInAsync("bob"));

        foreach (string path in (string[])["locks/report", "elections/report"])
            await CheckAsync($"{path}?fence={(await TakeAsync(path))["fence"]}");

        await ann.SendAsync("POST", "queues/report/items", "1");
        var item = await TakeAsync("queues/report/take");
        await bob.ExpectAsync(403, "POST", $"queues/report/items/{item["id"]}/retry?token={item["token"]}");
        await CheckAsync($"queues/report/items/{item["id"]}?token={item["token"]}");

        async Task<JsonNode> TakeAsync(string path) => JsonNode.Parse(await ann.ExpectAsync(200, "POST", path + "?lease=300s"))!;

        async Task CheckAsync(string lease)
        {
            foreach (string method in (string[])["PUT", "DELETE"])
            {
                Assert.Contains("another user", await bob.ExpectAsync(403, method, lease), StringComparison.Ordinal);
                Assert.InRange((await annElsewhere.SendAsync(method, lease)).Code, 200, 204);
            }
        }
    }
}
