using System.Text.RegularExpressions;

namespace Quorate.Contract.Tests.Operations;

/// <summary>The limits of docs/build/groups.md that take a cluster of their own.</summary>
public sealed partial class GroupLimitTests
{
    public static TheoryData<string> Protocols => Amounts.Full ? ["raft", "multi-paxos", "zab", "primary-backup"] : ["raft"];

    /// <summary>A creation that restarts gives its partitions new numbers.</summary>
    [Theory, MemberData(nameof(Protocols))]
    public async Task Three_members_create_256_partitions_without_a_restart_and_refuse_one_more(string protocol)
    {
        using var cluster = ContractCluster.Start(3);
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("large", new QuorateGroupOptions { Partitions = 256, Protocol = protocol });
        var metrics = await cluster[0].UntilAsync("/metrics", response => PartitionNumber().Count(response.Body) == 256);
        Assert.Equal(Enumerable.Range(1, 256), PartitionNumber().Matches(metrics.Body).Select(m => int.Parse(m.Groups[1].Value)).Order());

        var small = new QuorateGroupOptions { Partitions = 1 };
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Groups.CreateAsync("more", small));
        Assert.Contains("a member holds at most 256 replicas", refusal.Message);
        Assert.Equal("large", Assert.Single(await client.Groups.ListAsync()).Name);
    }

    [Fact]
    public async Task Of_simultaneous_creations_that_fit_only_one_at_a_time_the_others_are_refused()
    {
        using var cluster = ContractCluster.Start(3);
        var clients = cluster.Members.Select(member => cluster.Connect(options => options.ConnectionString = member.Address)).ToArray();
        await Task.WhenAll(clients.Select(client => client.Groups.ListAsync()));
        var failures = await Task.WhenAll(
            clients.Select(
                (client, i) =>
                    Record.ExceptionAsync(() =>
                        client.Groups.CreateAsync($"g{i}", new QuorateGroupOptions { Partitions = 129 }).WaitAsync(Wait.Timeout)
                    )
            )
        );
        Assert.Single(failures, failure => failure is null);
        Assert.Equal(2, failures.Count(failure => failure is InvalidOperationException && failure.Message.Contains("do not fit")));
        Assert.Single(await clients[0].Groups.ListAsync());
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    [Fact]
    public async Task A_name_has_64_characters_a_group_has_8_partitions_by_default_and_a_cluster_has_1024_groups()
    {
        using var cluster = Procedures.StartCluster(1, "storage=memory");
        await using var client = cluster.Connect();
        string name = "Az09-_.".PadRight(64, 'n');
        await client.Groups.CreateAsync(name);
        var group = await client.GroupAsync(name);
        Assert.Equal((8, "raft", "disk", 1), (group.Partitions, group.Protocol, group.Storage, group.Replicas));
        var taken = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Groups.CreateAsync(name.ToUpperInvariant()));
        Assert.Contains("already exists", taken.Message);

        var gossip = new QuorateGroupOptions { Protocol = "gossip" };
        await Task.WhenAll(Enumerable.Range(1, 1023).Select(i => client.Groups.CreateAsync($"g{i}", gossip)));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Groups.CreateAsync("more", gossip));
        Assert.Contains("its limit of 1024 groups", refusal.Message);
        await cluster[0].UntilLevelAsync("ok");
    }

    [GeneratedRegex("^quorate_partition_leader{.*partition=\"([0-9]+)\"}", RegexOptions.Multiline)]
    private static partial Regex PartitionNumber();
}
