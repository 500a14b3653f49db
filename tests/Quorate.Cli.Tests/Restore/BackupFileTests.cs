using Quorate.Backups;
using Quorate.Client;

namespace Quorate.Cli.Tests.Restore;

public sealed class BackupFileTests
{
    private readonly byte[] _file = File.ReadAllBytes(SampleData.FirstFormat);

    /// <summary>Tries every offset near the header and the trailer. In between, only <c>--full</c> tries every offset.</summary>
    [Fact]
    public void A_file_that_is_cut_or_changed_at_any_offset_is_refused()
    {
        ReadAll(_file);
        int step = (int)Amounts.Of(11, 1);
        for (int at = 0; at < _file.Length; at += at < 128 || at >= _file.Length - 128 ? 1 : step)
        {
            Assert.Contains("truncated", Assert.Throws<InvalidDataException>(() => ReadAll(_file[..at])).Message);
            byte[] changed = [.. _file];
            changed[at] ^= (byte)(1 << at % 8);
            Assert.Contains(at < 8 ? "not a Quorate" : "corrupted", Assert.Throws<InvalidDataException>(() => ReadAll(changed)).Message);
        }
        AssertRefused(_file[..^1], "truncated");
        AssertRefused([.. _file, 0], "more data follows");
    }

    [Fact]
    public async Task A_newer_file_is_refused()
    {
        AssertRefused(await RewriteAsync(static _ => true, RulesLevel.Latest + 1), "newer version (rules level");
        _file[8] = BackupFormat.Version + 1;
        BitConverter.TryWriteBytes(_file.AsSpan(BackupFormat.PreambleBytes), Crc32C.Of(_file.AsSpan(0, BackupFormat.PreambleBytes)));
        AssertRefused(_file, "newer version (format");
    }

    [Fact]
    public async Task A_file_with_valid_checksums_must_have_everything_that_its_catalog_lists()
    {
        using var whole = new MemoryStream(await RewriteAsync(static _ => true));
        Assert.Equal(8, BackupContents.Verify(whole).Groups.Count);
        AssertRefused(await RewriteAsync(static r => r.Partition != 0), "does not begin with the root");
        AssertRefused(await RewriteAsync(static r => r.Partition != 2), "lacks partition 2 of group mapped");
        AssertRefused(await RewriteAsync(static r => r.Kind != BackupRecord.GossipChunk), "lacks gossip group gossip");
        int slices = 0;
        AssertRefused(await RewriteAsync(r => r is not { Partition: 1, Kind: BackupRecord.Slice } || ++slices < 3), "does not reproduce");
    }

    private static void ReadAll(byte[] file)
    {
        using var stream = new MemoryStream(file);
        for (var reader = new BackupReader(stream); reader.Kind != BackupRecord.Trailer; )
            reader.Read();
    }

    private static void AssertRefused(byte[] file, string reason)
    {
        using var directory = new TemporaryDirectory();
        using var stream = new MemoryStream(file);
        var restore = new ClusterRestore(new QuorateOptions { Data = Path.Join(directory.Path, "data") });
        Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => restore.Run(stream)).Message);
        Assert.Empty(Directory.GetFileSystemEntries(directory.Path));
    }

    /// <summary>Copies the chosen records. A discarded attempt precedes each partition.</summary>
    private async Task<byte[]> RewriteAsync(Func<BackupReader, bool> keeps, RulesLevel rules = RulesLevel.Latest)
    {
        using MemoryStream input = new(_file),
            output = new();
        var (reader, writer) = (new BackupReader(input), new BackupWriter(output));
        await writer.WriteHeaderAsync(reader.Header with { Rules = rules }, default);
        while (reader.Read())
        {
            if (!keeps(reader))
                continue;
            if (reader.Kind == BackupRecord.Slice)
                await writer.WriteSliceAsync(reader.Content, default);
            else if (reader.Kind == BackupRecord.EndPartition)
                await writer.EndPartitionAsync(default);
            else if (reader.Kind == BackupRecord.GossipChunk)
                await writer.WriteGossipChunkAsync(reader.Group, reader.Content, default);
            else
            {
                await writer.BeginPartitionAsync(reader.Partition, default, default);
                await writer.WriteSliceAsync("discarded"u8.ToArray(), default);
                await writer.BeginPartitionAsync(reader.Partition, reader.Snapshot, default);
            }
        }
        await writer.CompleteAsync(default);
        return output.ToArray();
    }
}
