using Quorate.Primitives.Groups;
using Quorate.Primitives.Lists;
using Quorate.Primitives.Locks;
using Quorate.Primitives.Maps;
using Quorate.Primitives.Queues;
using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Maps each kind of primitive to its implementation.</summary>
internal static class PrimitiveKinds
{
    /// <param name="own">The functions of custom primitives, by kind.</param>
    /// <param name="views">The view rules of primary-backup, or null if no group uses that protocol.</param>
    public static Dictionary<PrimitiveKind, IPrimitive> All(
        IReadOnlyDictionary<string, CustomFunction>? own = null,
        IViewRules? views = null
    )
    {
        var data = new KeyedData();
        var work = new WorkQueue();
        var all = new Dictionary<PrimitiveKind, IPrimitive>
        {
            [PrimitiveKind.Lock] = new WaitQueue(PrimitiveKind.Lock),
            [PrimitiveKind.ReaderWriterLock] = new WaitQueue(PrimitiveKind.ReaderWriterLock),
            [PrimitiveKind.Semaphore] = new WaitQueue(PrimitiveKind.Semaphore),
            [PrimitiveKind.Election] = new WaitQueue(PrimitiveKind.Election),
            [PrimitiveKind.Sessions] = new Revocations(),
            [PrimitiveKind.Map] = data,
            [PrimitiveKind.Variable] = data,
            [PrimitiveKind.Counter] = data,
            [PrimitiveKind.CounterMap] = new CounterMap(data),
            [PrimitiveKind.IdGenerator] = data,
            [PrimitiveKind.Set] = data,
            [PrimitiveKind.Multimap] = data,
            [PrimitiveKind.Tree] = data,
            [PrimitiveKind.Countdown] = new Countdown(data),
            [PrimitiveKind.WorkQueue] = work,
            [PrimitiveKind.Queue] = work,
            [PrimitiveKind.List] = new ListPrimitive(),
            [PrimitiveKind.Barrier] = new BarrierPrimitive(),
            [PrimitiveKind.Topic] = new RecordLog(data, keepsAll: false),
            [PrimitiveKind.Log] = new RecordLog(data, keepsAll: true),
            [PrimitiveKind.Groups] = new GroupCatalog(views),
        };
        all.Add(PrimitiveKind.Transaction, new Transaction(all));
        all.Add(PrimitiveKind.Own, new CustomPrimitives(own ?? new Dictionary<string, CustomFunction>()));
        foreach (var kind in ExportEntry.Kinds)
            all[kind] = new Export.ExportablePrimitive(all[kind]);
        return all;
    }
}
