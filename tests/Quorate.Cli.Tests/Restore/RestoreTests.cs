using Quorate.Backups;
using Quorate.Primitives;
using Quorate.Shell;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using static Quorate.Cli.Tests.Restore.Restores;

namespace Quorate.Cli.Tests.Restore;

[Trait("Tier", "Slow")]
public sealed class RestoreTests
{
    [Fact]
    public async Task The_first_format_is_served_after_a_reboot_and_a_failed_start_and_its_seeds_are_used_once()
    {
        await using var cluster = SampleData.CreateCluster();
        var options = cluster.Options("data");
        RestoreSample(new ClusterRestore(options));
        using (var disk = new FileDisk(static () => { }))
        using (var identity = IdentityFile.Open(disk, cluster.PathOf("data/disk/identity"))!)
            identity.RewindRun(RestoreDirectory.RestoreRun, "an earlier boot");
        foreach (string seed in Directory.GetFiles(cluster.PathOf("data/restore.seeds")).Order().Take(2)) // gossip and memory
        {
            byte[] intact = File.ReadAllBytes(seed);
            File.WriteAllBytes(seed, intact[..^8]);
            AssertStartFails(cluster, options, "restored data is damaged");
            File.Delete(seed);
            AssertStartFails(cluster, options, "lacks files");
            File.WriteAllBytes(seed, intact);
        }
        var member = cluster.Start(options);
        await using (var client = await cluster.ConnectAsync(member))
            await SampleData.CheckAsync(client, member.ZooKeeper);
        await member.StopAsync();
        Assert.Empty(Directory.GetFiles(cluster.PathOf("data/restore.seeds")));
        await using var later = await cluster.ConnectAsync(cluster.Start(options));
        Assert.False(await later.GetGossip("gossip").GetSet<string>("set").ContainsAsync("item"));
        Assert.Equal(SampleData.Entries, await later.GetGroup("mapped").GetMap<int, string>("map").CountAsync());
    }

    [Fact]
    public async Task The_status_explains_the_wait_after_a_restore()
    {
        await using var cluster = SampleData.CreateCluster();
        RestoreSample(new ClusterRestore(cluster.Options("data")) { MaxLeaseMillis = 600_000 });
        var member = cluster.Start(cluster.Options("data"));
        await cluster.WaitUntilAsync(async () => await member.StatusAsync() is { Leader: 1 });
        Assert.Contains("waits for the locks of the old cluster", (await member.StatusAsync()).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_partition_waits_for_the_longest_lease_and_known_leases_begin_again()
    {
        await using var cluster = SampleData.CreateCluster();
        RestoreSample(new ClusterRestore(cluster.Options("data")) { MaxLeaseMillis = 600_000 });
        var member = cluster.Start(cluster.Options("data"));
        await cluster.WaitUntilAsync(() =>
            member.QueryAsync(static m =>
                m.Groups!.All.Count == 7
                && m.Groups.All.Select(static p => p.Sessions)
                    .Append(m.Sessions)
                    .All(static s => s.Table.HoldBack?.TimeoutMillis == 600_000)
            )
        );
        Assert.False(member.IsServing);
        var (remaining, isPrepared) = await member.QueryAsync(static m =>
        {
            var store = ((PartitionStateMachine)m.Groups!.Find(1)!.Sessions.Machine).Store;
            return (store.Stored[store.Stored.AtExpiring(store.Stored.FirstExpiring)].ExpiresAt - store.WrittenRunning, store.HasPrepared);
        });
        Assert.Equal(3_602_000, remaining);
        Assert.True(isPrepared); // so the other tests do cover the resolution of transactions
    }

    [Fact]
    public async Task An_interrupted_restore_is_not_served_and_can_be_repeated()
    {
        await using var cluster = SampleData.CreateCluster();
        var restore = new ClusterRestore(cluster.Options("data"));
        byte[] file = File.ReadAllBytes(SampleData.FirstFormat);
        foreach (int length in new[] { 0, file.Length * 3 / 4, file.Length - 1 })
        {
            using var failing = new ShortenedOnRewind([.. file], length);
            Assert.Throws<InvalidDataException>(() => restore.Run(failing));
            AssertStartFails(cluster, restore.Settings, "has not finished");
        }
        RestoreSample(restore);
        Assert.Contains("is not empty", Assert.Throws<StorageRefusal>(() => RestoreSample(restore)).Message);
        AssertStartFails(cluster, cluster.Options("data", 1, EmbeddedCluster.MemberList(1, 2, 3)), "without member 2");
        restore.Settings.Storage = "memory";
        AssertStartFails(cluster, restore.Settings, "restored with storage=disk");
    }

    [Fact]
    public async Task Unsuitable_settings_are_refused_before_anything_is_written()
    {
        await using var cluster = SampleData.CreateCluster();
        string Refusal(QuorateOptions options) => Assert.Throws<StorageRefusal>(() => RestoreSample(new ClusterRestore(options))).Message;
        Assert.Contains("Restore only member 1", Refusal(cluster.Options("data", 2, EmbeddedCluster.MemberList(1, 2))));
        Assert.Contains("at most 9", Refusal(cluster.Options("data", 1, EmbeddedCluster.MemberList([.. Enumerable.Range(1, 10)]))));
        new ClusterRestore(cluster.Options("data", 1, EmbeddedCluster.MemberList([.. Enumerable.Range(1, 9)]))).Validate();
        Assert.Contains("not zab", Refusal(new QuorateOptions { Data = cluster.PathOf("data"), Protocol = "zab" }));
        Assert.Contains("not 'memory'", Refusal(new QuorateOptions { Data = cluster.PathOf("data"), Storage = "memory" }));
        Assert.False(Directory.Exists(cluster.PathOf("data")));
    }

    /// <summary>Passes the verification, and ends early when it is read again.</summary>
    private sealed class ShortenedOnRewind(byte[] bytes, int length) : MemoryStream(bytes)
    {
        public override long Position
        {
            get => base.Position;
            set
            {
                SetLength(length);
                base.Position = value;
            }
        }
    }
}
