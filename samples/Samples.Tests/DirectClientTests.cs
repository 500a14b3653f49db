namespace Samples.Tests;

[Trait("Category", "Exclusive")]
public sealed class DirectClientTests
{
    [Fact]
    public async Task Only_the_owner_issues_invoice_numbers_also_after_the_primary_was_killed()
    {
        await using var cluster = await ProcessCluster.StartAsync(4, new ClusterOptions { Protocol = "pbft" });
        Assert.Equal("1", await RunAsync("owner.pem", "issued invoice"));
        (await cluster.LeaderAsync()).Kill();
        Assert.Contains("an ACL denies it", await RunAsync("stranger.pem", "failed:"), StringComparison.Ordinal);
        Assert.Equal("2", await RunAsync("owner.pem", "issued invoice"));

        async Task<string> RunAsync(string key, string expected)
        {
            using var sample = new Sample(
                "DirectClient",
                [cluster[0].KeysFile!, Path.Join(cluster.Directory, key)],
                ("quorate", cluster.Servers)
            );
            return await sample.ReadAfterAsync(expected);
        }
    }
}
