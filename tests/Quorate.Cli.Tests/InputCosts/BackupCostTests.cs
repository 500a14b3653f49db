using System.Buffers.Binary;
using Quorate.Backups;
using Quorate.Cli.Tests.Restore;
using Quorate.Client;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests.InputCosts;

/// <summary>Searches for numbers in a backup that determine an allocation. All checksums of the changed files are valid.</summary>
public sealed class BackupCostTests(ITestOutputHelper output)
{
    private const long MaxExtraBytes = 4 << 20;
    private static readonly int[] s_largeNumbers = [1 << 22, (1 << 26) - 1, 1 << 28, int.MaxValue];
    private readonly byte[] _file = File.ReadAllBytes(SampleData.FirstFormat);

    /// <summary>Changes every small number near the start of a record, where the tables are, and a sample of the later ones.</summary>
    [Fact, Trait("Tier", "Slow")]
    public async Task No_number_in_a_record_determines_an_allocation()
    {
        var random = new Random(1);
        long limit = Verify(_file).Allocated + MaxExtraBytes;
        var faults = new List<string>();
        int files = 0;
        var reader = new BackupReader(new MemoryStream(_file));
        for (int record = 0; reader.Read(); record++)
        {
            for (int at = 0; reader.Kind != BackupRecord.BeginPartition && at + sizeof(int) <= reader.Content.Length; at++)
            {
                bool isSampled = Amounts.Full || (at < 128 && reader.Partition <= 1) || random.Next(50) == 0;
                if (BinaryPrimitives.ReadInt32LittleEndian(reader.Content.Span[at..]) is < 1 or > 255 || !isSampled)
                    continue;
                foreach (int number in s_largeNumbers)
                {
                    files++;
                    if (Verify(await ChangeAsync(record, at, number)) is var cost && cost.Allocated > limit)
                        faults.Add($"{number} at byte {at} of record {record}: {cost}");
                }
            }
        }
        output.WriteLine($"{files} files, at most {limit} bytes");
        Assert.True(files > 100 && faults.Count == 0, $"{files} files:\n{string.Join('\n', faults)}");
    }

    [Theory, InlineData(BackupFormat.MaxContentBytes, "truncated"), InlineData(10, "cannot be decompressed")]
    public void The_lengths_in_the_head_of_a_record_do_not_determine_an_allocation(int stored, string reason)
    {
        var file = new ByteWriter();
        uint checksum = ~0u;
        Append(_file.AsSpan(0, BackupFormat.PreambleBytes));
        Append([(byte)BackupRecord.Header, .. BitConverter.GetBytes(BackupFormat.MaxContentBytes), .. BitConverter.GetBytes(stored)]);
        Append(new byte[10]);
        using var stream = new MemoryStream(file.Written.ToArray());

        var cost = Cost.Of(file.Length, () =>
            Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => new BackupReader(stream)).Message)
        );

        Assert.True(cost.Allocated < MaxExtraBytes, $"{cost}");

        void Append(ReadOnlySpan<byte> bytes)
        {
            checksum = Crc32C.Continue(checksum, bytes);
            file.Bytes(bytes);
            file.UInt32(~checksum);
        }
    }

    [Theory, InlineData(2), InlineData(256)]
    public async Task A_record_that_is_larger_than_the_first_buffers_is_read(int distinctBytes)
    {
        byte[] slice = new Random(1).GetItems([.. Enumerable.Range(0, distinctBytes).Select(static b => (byte)b)], 3_000_001);
        using var file = new MemoryStream();
        var writer = new BackupWriter(file);
        await writer.WriteHeaderAsync(new BackupReader(new MemoryStream(_file)).Header, default);
        await writer.BeginPartitionAsync(0, default, default);
        await writer.WriteSliceAsync(slice, default);
        file.Position = 0;

        var reader = new BackupReader(file);

        Assert.True(reader.Read() && reader.Read() && reader.Content.Span.SequenceEqual(slice));
    }

    private static Cost Verify(byte[] file) => Cost.Of(file.Length, () =>
        {
            var error = Xunit.Record.Exception(() => BackupContents.Verify(new MemoryStream(file)));
            Assert.True(error is null or InvalidDataException, $"{error}");
        });

    private async Task<byte[]> ChangeAsync(int changed, int at, int number)
    {
        using var copy = new MemoryStream();
        var (reader, writer) = (new BackupReader(new MemoryStream(_file)), new BackupWriter(copy));
        await writer.WriteHeaderAsync(reader.Header, default);
        for (int record = 0; reader.Read(); record++)
        {
            byte[] content = reader.Content.ToArray();
            if (record == changed)
                BinaryPrimitives.WriteInt32LittleEndian(content.AsSpan(at), number);
            await (
                reader.Kind switch
                {
                    BackupRecord.Slice => writer.WriteSliceAsync(content, default),
                    BackupRecord.EndPartition => writer.EndPartitionAsync(default),
                    BackupRecord.GossipChunk => writer.WriteGossipChunkAsync(reader.Group, content, default),
                    _ => writer.BeginPartitionAsync(reader.Partition, reader.Snapshot, default),
                }
            );
        }
        await writer.CompleteAsync(default);
        return copy.ToArray();
    }
}
