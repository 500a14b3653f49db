namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/build/groups.md, "Limits": groups of 256 partitions.</summary>
public sealed class WideGroupTests
{
    private static readonly string[] s_keys = Slots.KeyInEach(256);

    [Fact]
    public async Task A_fenced_transaction_over_256_partitions_commits_after_many_conflicts_and_against_a_rival()
    {
        using var cluster = ContractCluster.Start((int)Amounts.Of(1, 3));
        using var limit = new CancellationTokenSource(2 * Wait.Timeout);
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("wide", new() { Partitions = 256, PartitionBy = QuoratePartitionBy.Key }, limit.Token);
        await using var grant = await client.GetLock("night").AcquireAsync();
        var map = client.GetGroup("wide").GetMap<string, int>("stock").FencedBy(grant);
        await IncrementAllAsync(conflicts: 5);
        await Task.WhenAll(IncrementAllAsync(0), IncrementAllAsync(0));
        Assert.Equal(Enumerable.Repeat(3, 256), await map.ReadAllAsync().Select(entry => entry.Value).ToListAsync());
        (await cluster[0].SendAsync("GET /api/maps/stock?group=wide")).Expect(200, s_keys.Min(StringComparer.Ordinal)!);

        Task IncrementAllAsync(int conflicts) =>
            client.TransactAsync(
                async (transaction, token) =>
                {
                    var entries = await Task.WhenAll(s_keys.Select(key => transaction.GetAsync(map, key, token)));
                    if (conflicts-- > 0)
                        await map.SetAsync(s_keys[^1], 0, token);
                    foreach (var (key, entry) in s_keys.Zip(entries))
                        transaction.Set(map, key, (entry?.Value ?? 0) + 1);
                    return true;
                },
                limit.Token
            );
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_recovered_member_serves_more_than_256_replicas_and_gets_no_others()
    {
        using var cluster = Procedures.StartCluster(2, "maxSessionTimeout=4s");
        using var limit = new CancellationTokenSource(2 * Wait.Timeout);
        (string Name, int Partitions)[] groups = [("wide", 256), ("extra", 2)];
        await using (var before = cluster.Connect())
        {
            foreach (var (name, partitions) in groups)
            {
                var options = new QuorateGroupOptions
                {
                    Partitions = partitions,
                    Replicas = 1,
                    PartitionBy = QuoratePartitionBy.Key,
                };
                await before.Groups.CreateAsync(name, options, limit.Token);
                await Task.WhenAll(s_keys.Select(key => before.GetGroup(name).GetMap<string, int>("stock").SetAsync(key, 1)));
            }
        }
        foreach (var member in cluster.Members)
            member.Kill();
        Commands.Run($"recover --data {cluster[0].Data} --also {cluster[1].Data} --yes").Expect(0, "will hold 258 replicas");
        await cluster[0].StartUntilReadyAsync();
        await using var client = cluster.Connect();
        foreach (var (name, _) in groups)
            Assert.Equal(256, await client.GetGroup(name).GetMap<string, int>("stock").CountAsync(limit.Token));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Groups.CreateAsync("more"));
        Assert.Contains("a member holds at most 256 replicas", refusal.Message);
    }
}
