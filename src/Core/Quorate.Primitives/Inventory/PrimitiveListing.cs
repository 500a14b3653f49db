using Quorate.Primitives.Lists;
using Quorate.Primitives.Locks;
using Quorate.Primitives.Queues;
using Quorate.Wire;

namespace Quorate.Primitives.Inventory;

/// <summary>Lists the primitives of a partition or a gossip group (<see cref="InventoryOperation.List"/>).</summary>
/// <param name="store">The store that has the table, or null for a gossip group, in which each row is an entry.</param>
internal sealed class PrimitiveListing(RowTable table, RowStore? store)
{
    /// <summary>The number of rows of small primitives after which a page ends, which bounds its time.</summary>
    private const int MaxVisitedRows = 16_384;

    private static readonly PrimitiveKind[] s_kinds =
    [
        .. Enum.GetValues<PrimitiveKind>()
            .Where(static kind =>
                kind
                    is (>= PrimitiveKind.Lock and <= PrimitiveKind.Log)
                        or PrimitiveKind.Own
                        or PrimitiveKind.CounterMap
                        or PrimitiveKind.List
                        or PrimitiveKind.MapHistory
            ),
    ];

    public static IReadOnlyList<PrimitiveKind> Kinds => s_kinds;

    public PrimitiveSizes Sizes => table.Sizes!;

    public static PrimitiveListing Of(RowStore store) => new(store.RowsOf(PrimitiveKind.Inventory, default).Applied, store);

    /// <summary>Appends the answer to a query, beginning with its <see cref="AnswerCode"/>.</summary>
    /// <param name="readable">The prefixes of the names that the user may read, in ascending order.</param>
    public void Answer(ReadOnlySpan<byte> arguments, IReadOnlyList<byte[]> readable, ByteWriter answer)
    {
        if (InventoryQuery.Read(arguments) is not { } query)
        {
            answer.Byte((byte)AnswerCode.Invalid);
            answer.Text("The prefix, the position or the page size of the listing is not valid.");
            return;
        }
        answer.Byte((byte)AnswerCode.Done);
        int start = answer.Length;
        int count = 0;
        int left = query.Max;
        long visitedLimit = Sizes.VisitedRows + MaxVisitedRows;
        ReadOnlySpan<byte> next = default;
        answer.Int32(0);
        foreach (int row in FirstRows(query, readable))
        {
            var scope = RowKeys.ScopeOf(table.Key(row));
            if (left-- == 0 || Sizes.VisitedRows >= visitedLimit)
            {
                next = scope[..^1];
                break;
            }
            if (TryDescribe(scope, answer))
                count++;
        }
        answer.PatchInt32(start, count);
        answer.Sized(next);
    }

    /// <summary>
    /// Finds one row of each selected primitive. It seeks to the readable names, so other names take no time and appear in no position.
    /// </summary>
    public IEnumerable<int> FirstRows(InventoryQuery query, IReadOnlyList<byte[]> readable)
    {
        byte[][] prefixes = readable.Any(prefix => query.Prefix.AsSpan().StartsWith(prefix))
            ? [query.Prefix]
            : [.. readable.Where(prefix => prefix.AsSpan().StartsWith(query.Prefix))];
        int row = table.At(table.Seek(query.From));
        foreach (var kind in s_kinds.Where(kind => query.Kind == default || kind == query.Kind))
        {
            for (int i = 0; i < prefixes.Length && row != 0 && table.Key(row)[0] <= (byte)kind; i++)
            {
                table.Meter.Spend(Work.Visit);
                if (table.Key(row)[0] < (byte)kind || table.Key(row)[1..].SequenceCompareTo(prefixes[i]) < 0)
                    row = table.At(table.Seek([(byte)kind, .. prefixes[i]]));
                while (row != 0 && table.Key(row)[0] == (byte)kind && RowKeys.ScopeOf(table.Key(row))[1..].StartsWith(prefixes[i]))
                {
                    yield return row;
                    row = table.At(table.Seek([.. RowKeys.ScopeOf(table.Key(row))[..^1], 1])); // the lowest key after all of its rows
                }
            }
        }
    }

    /// <summary>Appends a primitive, unless it is a cleared list whose rows are still being removed.</summary>
    private bool TryDescribe(ReadOnlySpan<byte> scope, ByteWriter answer)
    {
        var kind = (PrimitiveKind)scope[0];
        var size = Sizes.Of(scope);
        long entries = store is null ? size.Rows : CountEntries(store.RowsOf(kind, scope[1..^1]), size.Rows);
        if (kind == PrimitiveKind.List && entries == 0)
            return false;
        answer.Sized(scope[..^1]);
        answer.Int64(entries);
        answer.Int64(size.Bytes);
        return true;
    }

    public static bool Lists(PrimitiveKind kind) => s_kinds.Contains(kind);

    public static long CountEntries(Rows rows, long rowCount) =>
        rows.Kind switch
        {
            <= PrimitiveKind.Election => WaitQueueListing.Count(rows),
            PrimitiveKind.Queue or PrimitiveKind.WorkQueue => QueueItems.HeadOf(QueuePart.Items, rows).Items,
            PrimitiveKind.Barrier => BarrierPrimitive.ReadHead(rows).Waiting,
            PrimitiveKind.List => ListHead.Of(rows).Count,
            PrimitiveKind.Log => rowCount - (rows.TryGet(RecordLog.LastPositionKey, out _) ? 1 : 0),
            PrimitiveKind.MapHistory => (rowCount - (rows.TryGet([], out _) ? 1 : 0)) / 2,
            _ => rowCount,
        };
}
