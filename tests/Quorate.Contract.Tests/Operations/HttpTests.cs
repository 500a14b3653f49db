namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/reference/http.md: its limits, and what takes several members. Quorate.Cli.Tests has the routes and commands on one real member
/// (DataHttpTests, HttpContractTests, LockCommandTests), and HttpLimitTests in Quorate.Interop.Tests has the limits of connections.
/// </summary>
public sealed class HttpTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private const int Mebibyte = 1024 * 1024;

    [Theory, MemberData(nameof(Groups))]
    public async Task A_value_has_at_most_one_mebibyte_and_every_member_and_client_reads_it(string group)
    {
        string entry = $"/api/maps/{Name}/key?group={group}",
            text = new('v', Mebibyte - 2);
        (await Cluster[0].SendAsync("PUT " + entry, $"\"{text}\"")).Expect(200);
        (await Cluster[0].SendAsync("PUT " + entry, $"\"{text}v\"")).Expect(413, "limit of 1048576 bytes");
        Assert.Equal(Mebibyte, (await Cluster[1].SendAsync("GET " + entry)).Expect(200).Body.Length);
        (await Cluster[2].SendAsync($"GET /api/maps/{Name}?group={group}")).Expect(200, text);
        Assert.Equal(text, await Connect(group).GetMap<string, string>(Name).GetValueOrDefaultAsync("key", Stop));
    }

    [Fact]
    public async Task A_page_has_100_entries_by_default_and_at_most_1000()
    {
        var map = Connect().GetMap<string, int>(Name);
        await Task.WhenAll(Enumerable.Range(0, 1001).Select(i => map.SetAsync($"{i:0000}", i, Stop)));
        Assert.Equal("0100", (await Cluster[0].SendAsync($"GET /api/maps/{Name}")).Expect(200).Text("next"));
        Assert.Equal("1000", (await Cluster[1].SendAsync($"GET /api/maps/{Name}?limit=1000")).Expect(200).Text("next"));
        (await Cluster[2].SendAsync($"GET /api/maps/{Name}?limit=1001")).Expect(400, "from 1 to 1000");
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_lease_is_taken_renewed_and_released_at_different_members_and_excludes_the_client(string group)
    {
        string path = $"/api/locks/{Name}?group={group}";
        var sameLock = Connect(group).GetLock(Name);
        (await Cluster[0].SendAsync($"POST {path}&wait=60001ms")).Expect(400, "the maximum is 60 s");
        string fence = (await Cluster[0].SendAsync($"POST {path}&wait=60s&holder=cron")).Expect(200, "\"seconds\":30").Text("fence");
        (await Cluster[1].SendAsync($"PUT {path}&fence={fence}&lease=10m")).Expect(200, "\"seconds\":600");
        (await Cluster[2].SendAsync($"POST {path}")).Expect(409);
        (await Cluster[2].SendAsync($"GET {path}")).Expect(200, "\"holder\":\"cron\"");
        Assert.Null(await sameLock.TryAcquireAsync(TimeSpan.Zero, Stop));
        Commands.Run($"lock {Name} --group {group} --servers {Cluster.Servers} --timeout 0.1 -- true").Expect(124, "another client");

        (await Cluster[2].SendAsync($"DELETE {path}&fence={fence}")).Expect(204);
        (await Cluster[0].SendAsync($"PUT {path}&fence={fence}")).Expect(404);
        await using var grant = await sameLock.AcquireAsync(Stop);
        Assert.True(grant.Fence.Token > long.Parse(fence));
    }

    [Fact]
    public async Task Of_concurrent_conditional_writes_at_different_members_exactly_one_happens()
    {
        string entry = $"PUT /api/maps/{Name}/key?group={SharedCluster.Group}";
        (string, string) condition = ("If-None-Match", "*");
        for (int round = 0; round < 3; round++)
        {
            var responses = await Task.WhenAll(Enumerable.Range(0, 9).Select(i => Cluster[i % 3].SendAsync(entry, $"{i}", condition)));
            Assert.Equal(8, responses.Count(response => response.Code == 412));
            condition = ("If-Match", $"\"{Assert.Single(responses, response => response.Code == 200).Text("version")}\"");
        }
    }

    [Fact]
    public async Task Every_metric_that_the_metrics_reference_names_is_exported()
    {
        string page = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs", "reference", "metrics.md"), Stop);
        page = page[..page.IndexOf("## Protocol-specific metrics", StringComparison.Ordinal)];
        string[] names = [.. page.Split('`', ' ', '(', ')', '[').Where(word => word.StartsWith("quorate_"))];
        Assert.Contains("quorate_status_level", names);
        string metrics = (
            await Cluster[0]
                .UntilAsync("/metrics", response =>
                    response.Body.Contains("quorate_partition_voters") && response.Body.Contains("quorate_disk_")
                )
        ).Body;
        Assert.All(names, name => Assert.Contains($"\n{name}{{", metrics));
    }
}
