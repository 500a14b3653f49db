using System.Text;
using Quorate.Client;
using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>Reads and writes a gossip group, as one member sees it.</summary>
internal sealed class GossipData(QuorateGroup group, ConnectedGossip gossip) : GroupData(group)
{
    private const int ConcurrentWrites = 128;
    private const int DotBytes = 16;

    /// <summary>A write's arguments may have 1 MiB, including the value's length, a flag and a count.</summary>
    private const int MaxValueBytes = (1 << 20) - 2 * sizeof(int) - 1;

    public static bool Supports(PrimitiveKind kind) =>
        kind is PrimitiveKind.Map or PrimitiveKind.Set or PrimitiveKind.Counter or PrimitiveKind.Variable or PrimitiveHeading.Flag;

    /// <summary>Throws a <see cref="FormatException"/> if a gossip group cannot store an entry.</summary>
    public static void Check(PrimitiveHeading primitive, ExportEntry entry)
    {
        int maxKeyBytes = ConvergentState.MaxKeyBytes - Encoding.UTF8.GetByteCount(primitive.Name) - 2;
        if (entry.TtlMillis > 0)
            throw new FormatException("a gossip group cannot store an entry with a time to live");
        if (entry.Key.Length > maxKeyBytes || entry.Value.Length > MaxValueBytes)
            throw new FormatException($"in a gossip group, this key may have {maxKeyBytes} bytes, and its value {MaxValueBytes}");
    }

    public override async IAsyncEnumerable<EntryPage> ReadAsync(PrimitiveHeading primitive, int pageEntries)
    {
        await foreach (var (key, siblings) in RowsOf(primitive).ListAsync(default))
            yield return PageOf(primitive.Kind, key, siblings);
    }

    /// <summary>Reduces the siblings of a key to the one value that is exported.</summary>
    public static EntryPage PageOf(PrimitiveKind kind, byte[] key, byte[] siblings) =>
        kind != PrimitiveKind.Counter
            ? Newest(key, siblings)
            : new(default, [new() { Key = key, Value = StoredNumber.Of(GossipCounters.Value(siblings)) }]);

    public override async Task WriteAsync(PrimitiveHeading primitive, List<ExportEntry> entries)
    {
        var rows = RowsOf(primitive);
        if (primitive.Kind == PrimitiveKind.Counter)
        {
            var counter = new ConnectedGossipCounter(rows);
            long value = new ByteReader(entries[^1].Value).Int64();
            await counter.AddAsync(checked(value - await counter.SeeAsync()));
            return;
        }
        foreach (var some in entries.Chunk(ConcurrentWrites))
            await Task.WhenAll(some.Select(entry => rows.ChangeAsync(entry.Key, entry.Value, null, default)));
    }

    private GossipRows RowsOf(PrimitiveHeading primitive) => new(gossip, primitive.Kind, primitive.Name);

    private static EntryPage Newest(byte[] key, byte[] siblings)
    {
        var values = new List<(long Stamp, byte[] Value)>();
        for (var r = new ByteReader(siblings); !r.AtEnd && r.Ok; )
        {
            r.Bytes(DotBytes);
            values.Add((r.Int64(), r.Sized().ToArray()));
        }
        byte[] newest = values.MaxBy(static sibling => sibling.Stamp).Value;
        var page = new EntryPage(default, [new() { Key = key, Value = newest }]);
        if (values.Exists(sibling => !sibling.Value.AsSpan().SequenceEqual(newest)))
            page.Conflicts.Add(key);
        return page;
    }
}
