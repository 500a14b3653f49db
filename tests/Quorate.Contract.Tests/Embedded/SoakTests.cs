using Xunit.Abstractions;

namespace Quorate.Contract.Tests.Embedded;

/// <summary>Tests that discarded names leave nothing behind in a client or a member.</summary>
[Trait("Platform", "Linux")]
public sealed class SoakTests(ITestOutputHelper output)
{
    private const int GroupsPerRound = 12;

    /// <summary>What may be added after the warm-up, however long the run is. Bounded caches are full after about ten rounds.</summary>
    private static readonly (string Name, long Growth)[] s_ofProcess = [("descriptors", 6), ("threads", 6), ("heap", 2_000_000)];

    private static readonly (string Name, long Growth)[] s_ofMember =
    [
        .. s_ofProcess,
        ("quorate.memory.used", 128_000),
        ("quorate.memory.watches.used", 0),
        ("quorate.sessions", 1),
        ("quorate.connections", 1),
    ];

    [Fact, Trait("Tier", "Full")]
    public async Task Rows_bytes_threads_and_descriptors_level_off()
    {
        using var cluster = new HostedCluster(1, "Quorate:MemoryBudget=4MiB");
        await cluster.WriteAsync(0);
        var member = cluster.Hosts[0];
        using var client = new TestApplication("ConnectionStrings:quorate=" + cluster.ConnectionString());
        async Task SoakAsync()
        {
            for (ulong round = 0; round < Amounts.Of(1, 10); round++)
                await client.RunAsync($"soak {GroupsPerRound} {cluster.ConnectionString()}");
        }
        await SoakAsync();
        var (warmMember, warmClient) = (await member.MeasureAsync(), await client.MeasureAsync());

        await SoakAsync();

        await AssertLevelAsync(member, warmMember, s_ofMember);
        await AssertLevelAsync(client, warmClient, s_ofProcess);
        await using var observer = cluster.Connect();
        Assert.Equal("writes", Assert.Single(await observer.ListPrimitivesAsync().ToListAsync()).Name);
    }

    /// <summary>Waits, because idle threads and connections end only after a while.</summary>
    private async Task AssertLevelAsync(TestApplication application, Dictionary<string, long> warm, (string Name, long Growth)[] limits)
    {
        var now = warm;
        string Describe() => string.Join(", ", limits.Select(limit => $"{limit.Name} {warm[limit.Name]} -> {now[limit.Name]}"));
        async Task<bool> IsLevelAsync()
        {
            await Task.Delay(500); // each measurement collects the whole heap
            now = await application.MeasureAsync();
            return limits.All(limit => now[limit.Name] <= warm[limit.Name] + limit.Growth);
        }
        await Wait.UntilAsync(IsLevelAsync, "the usage has leveled off", details: Describe);
        output.WriteLine(Describe());
    }
}
