using System.IO.Compression;
using System.Security.Cryptography;
using Quorate.Client;

namespace Quorate.Cli.Tests.Backup;

/// <summary><see cref="QuorateClient.BackupAsync"/> against members in this process.</summary>
[Trait("Tier", "Slow")]
public class BackupClientTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_that_loses_its_member_starts_again_only_if_the_stream_can_seek(bool canSeek)
    {
        // The backup reads from the leader. With the default election timeout, another member can lead by the time that it is stopped.
        await using var cluster = await EmbeddedCluster.StartAsync(3);
        await using var client = cluster.Connect();
        for (int key = 0; key < 10; key++)
            await client.GetMap<int, byte[]>("m").SetAsync(key, RandomNumberGenerator.GetBytes(100_000));
        using var output = new MemoryStream();
        output.WriteByte(42);
        await using var forwardOnly = new DeflateStream(Stream.Null, CompressionLevel.NoCompression);
        var stop = new OnFirstProgress(() => Task.Run(() => cluster[cluster[1].Leader].StopAsync()).Wait());
        if (!canSeek)
        {
            var failure = await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.BackupAsync(forwardOnly, stop));
            Assert.Contains("Discard the output", failure.Message);
            return;
        }
        Assert.Equal((await client.BackupAsync(output, stop)).Bytes + 1, output.Length);
        output.Position = 1;
        int partitions = 0;
        for (var reader = new BackupReader(output); reader.Read(); )
            partitions += reader.Kind == BackupRecord.BeginPartition ? 1 : 0;
        Assert.Equal(1, partitions);
    }

    [Fact]
    public async Task A_cluster_whose_memory_is_full_can_be_backed_up()
    {
        using var member = new ServedMember("memoryBudget=4194304");
        await using var client = QuorateClient.Create(member.Servers);
        int key = 0;
        var full = await Assert.ThrowsAnyAsync<QuorateException>(async () =>
        {
            for (; ; key++)
                await client.GetMap<int, byte[]>("m").SetAsync(key, RandomNumberGenerator.GetBytes(100_000));
        });
        Assert.Contains("memory", full.Message);
        Assert.InRange(key, 1, (await client.BackupAsync(Stream.Null)).Bytes / 100_000);
    }
}
