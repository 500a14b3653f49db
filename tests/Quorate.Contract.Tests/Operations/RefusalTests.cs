namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/build/groups.md and docs/run/operations.md: a request that cannot succeed fails without waiting, and changes nothing.
/// </summary>
public sealed class RefusalTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory]
    [InlineData("--partitions 0", "must have 1 to 256 partitions")]
    [InlineData("--partitions 257", "must have 1 to 256 partitions")]
    [InlineData("--partitions 253", "do not fit")]
    [InlineData("--replicas 4", "4 replicas need 4 members, and the cluster has 3")]
    [InlineData("--replicas 9", "9 replicas need 9 members")]
    [InlineData("--replicas 10", "must have 1 to 9 replicas")]
    [InlineData("--label disk=tape", "members with the label disk=tape")]
    [InlineData("--protocol pbft", "cannot use the protocol")]
    [InlineData("--storage tape", "cannot use the storage")]
    [InlineData("--replication asynchronous", "primary-backup can be asynchronous")]
    public Task A_group_that_the_members_cannot_hold_is_refused(string options, string reason) =>
        AssertUnchangedAsync(() => Cluster.Command($"groups create {Name} {options}").Expect(1, reason));

    [Theory]
    [InlineData("a/b", "1 to 64 ASCII letters")]
    [InlineData("n1234567890123456789012345678901234567890123456789012345678901234", "1 to 64 ASCII letters")]
    [InlineData("Default", "reserved for the built-in group")]
    public async Task A_name_that_is_not_allowed_is_refused(string name, string reason)
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Connect().Groups.CreateAsync(name, Stop));
        Assert.Contains(reason, refusal.Message);
    }

    [Theory]
    [InlineData("groups set orders --replicas 4", "there is no other member")]
    [InlineData("groups set orders --replicas 10", "must have 1 to 9 replicas")]
    [InlineData("groups set presence --replicas 2", "a gossip group always has a replica on every member")]
    [InlineData("groups set unknown --replicas 2", "there is no such group")]
    [InlineData("groups promote orders --partition 1 --member 1 --yes", "raft elects its leaders automatically")]
    [InlineData("map get m k --group unknown --timeout 80", "does not exist")]
    public Task A_change_that_cannot_succeed_is_refused(string line, string reason) =>
        AssertUnchangedAsync(() => Cluster.Command(line).Expect(1, reason));

    [Theory]
    [InlineData("members remove 3", "nothing was changed")]
    [InlineData("members remove 3 --timeout 80", "nothing was changed")]
    [InlineData("members remove 9 --timeout 80", "member 9 is not in the configuration")]
    [InlineData("members promote 2", "member 2 is already a voter")]
    [InlineData("members add 2 127.0.0.1:PORT", "member 2 is already in the configuration")]
    public async Task A_change_of_the_members_that_cannot_succeed_is_refused(string line, string reason)
    {
        await Cluster[0].RepeatAsync(line.Replace("PORT", $"{Cluster[1].PeerPort}"), reason);
        // A member that is marked as drained would not count.
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Connect().Groups.CreateAsync(Name, new QuorateGroupOptions { Replicas = 4 }, Stop)
        );
        Assert.Contains("the cluster has 3:", refusal.Message);
    }

    private async Task AssertUnchangedAsync(Action command)
    {
        var client = Connect();
        string before = await DescribeAsync();
        command();
        Assert.Equal(before, await DescribeAsync());

        async Task<string> DescribeAsync() =>
            string.Join('\n', (await client.Groups.ListAsync(Stop)).Select(group => (group.Name, group.State, group.Replicas)));
    }
}
