using System.Globalization;
using Quorate.Wire;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Typed.Tests.Access;

public class OperationTableTests
{
    /// <summary>The kinds that use each enum of operations. Every value needs a row for at least one of them.</summary>
    private static readonly Dictionary<Type, PrimitiveKind[]> s_kinds = new()
    {
        [typeof(WaitQueueOperation)] = [PrimitiveKind.Lock, PrimitiveKind.ReaderWriterLock, PrimitiveKind.Semaphore, Election],
        [typeof(DataOperation)] = [Map, Variable, Counter, IdGenerator, Set, Multimap, Tree, Countdown, Topic, Log, CounterMap],
        [typeof(HistoryOperation)] = [Map],
        [typeof(CountdownOperation)] = [Countdown],
        [typeof(RecordOperation)] = [Topic, Log],
        [typeof(QueueOperation)] = [WorkQueue, PrimitiveKind.Queue],
        [typeof(SessionOperation)] = [PrimitiveKind.Sessions],
        [typeof(ListOperation)] = [PrimitiveKind.List],
        [typeof(InventoryOperation)] = [Inventory],
        [typeof(ExportOperation)] = [.. ExportEntry.Kinds],
        [typeof(BarrierOperation)] = [PrimitiveKind.Barrier],
        [typeof(TransactionOperation)] = [Transaction],
        [typeof(CustomOperation)] = [Own],
        [typeof(GroupOperation)] = [Groups],
        [typeof(PeerOperation)] = [PeerRecord.Kind],
        [typeof(MessageOperation)] = [MessageLimits.Kind],
    };

    private static byte CodeOf(object value) => Convert.ToByte(value, CultureInfo.InvariantCulture);

    private static Operation? RowOf(PrimitiveKind kind, byte code) =>
        OperationTable.Find(RequestPath.Command, kind, code) ?? OperationTable.Find(RequestPath.Ask, kind, code);

    [Fact]
    public void Every_operation_has_a_row()
    {
        var enums = typeof(OperationTable)
            .Assembly.GetTypes()
            .Where(t =>
                t.IsEnum && t.Namespace == typeof(OperationTable).Namespace && t.Name.EndsWith("Operation", StringComparison.Ordinal)
            );
        foreach (var type in enums)
        {
            Assert.True(s_kinds.TryGetValue(type, out var kinds), $"add {type.Name} to this test and to the OperationTable");
            foreach (object value in Enum.GetValues(type))
                Assert.True(kinds.Any(kind => RowOf(kind, CodeOf(value)) is not null), $"{type.Name}.{value} has no row");
        }
        Assert.All(Enum.GetValues<PrimitiveKind>().Except([MapHistory]), kind =>
            Assert.Contains(OperationTable.All, row => row.Kind == kind)
        );
        Assert.All(Enum.GetValues<GossipFrame>().Where(frame => frame != GossipFrame.Hello), frame =>
            Assert.NotNull(OperationTable.Find(RequestPath.Gossip, Map, (byte)frame))
        );
    }

    [Fact]
    public void No_row_hides_another()
    {
        Assert.All(OperationTable.All, row =>
            Assert.Same(
                row,
                row.Path == RequestPath.Http
                    ? OperationTable.OfRoute(row.Route).Single(other => other.Code == row.Code)
                    : OperationTable.Find(row.Path, row.Kind, row.Code)
            )
        );
        Assert.All(OperationTable.All.Where(row => row.Path == RequestPath.Ask), row =>
            Assert.Null(OperationTable.Find(RequestPath.Command, row.Kind, row.Code))
        );
    }

    /// <summary>Earlier releases printed the names of the enum values.</summary>
    [Fact]
    public void Commands_keep_their_names_in_the_audit_log()
    {
        foreach (var row in OperationTable.All.Where(row => row.Path == RequestPath.Command && row.Writes))
        {
            var names = s_kinds
                .Where(pair => pair.Value.Contains(row.Kind))
                .Select(pair => $"{row.Kind} {Enum.GetName(pair.Key, row.Code)}");
            Assert.Contains(row.Name, names.Select(name => name.ToLowerInvariant()));
        }
    }

    [Fact]
    public void A_write_that_needs_no_permission_adds_no_data_by_itself() =>
        Assert.All(OperationTable.All.Where(row => row.Writes && row.Permission == Permission.None), row =>
            Assert.Equal(CapacityNeed.None, row.Capacity)
        );
}
