using Quorate.Wire;
using static Quorate.Primitives.Queues.QueueItems;

namespace Quorate.Primitives.Queues;

/// <summary>Adds exported items (<see cref="ExportOperation.Load"/>).</summary>
internal sealed partial class WorkQueue
{
    /// <summary>Appends an item under a new id. <see cref="AssignLoaded"/> must follow the last one.</summary>
    public static void Load(ExportEntry item, Rows rows)
    {
        var part = item.IsDeadLetter ? QueuePart.DeadLetters : QueuePart.Items;
        long id = Create(item.Value, rows);
        var head = HeadOf(part, rows);
        head.Items++;
        if (item.Attempts > 0 || item.RemainingMillis > 0) SetState(part, id, new ItemState { Attempts = item.Attempts }, rows);
        if (item.Error.Length > 0) SetError(id, item.Error, rows);
        if (item.RemainingMillis > 0) Delay(part, id, item.RemainingMillis, rows);
        else MarkReady(ref head, part, id, rows);
        SetHead(part, head, rows);
    }

    public void AssignLoaded(Rows rows)
    {
        AssignItems(QueuePart.Items, rows);
        AssignItems(QueuePart.DeadLetters, rows);
    }
}
