using Quorate.Wire;
using static Quorate.Primitives.Queues.QueueItems;

namespace Quorate.Primitives.Queues;

/// <summary>
/// Implements bounded queues. A producer that finds the queue full waits in a separate wait queue, with its value in its row. Each
/// transaction admits one producer, because the rules before <see cref="Since.QueueBatches"/> give one id to all items of a version.
/// </summary>
internal sealed partial class WorkQueue
{
    private readonly byte[] _positionKey = new byte[QueueKeys.NumberedBytes];

    private AnswerCode Put(ref ByteReader r, in FenceMark fence, Rows rows, ByteWriter answer)
    {
        int capacity = r.Int32();
        var value = r.Sized();
        if (capacity < 1)
            return answer.Refuse("a queue has room for 1 item at least");
        Span<byte> key = stackalloc byte[QueueKeys.TakerBytes];
        QueueKeys.WriteTaker(key, rows.Session, rows.Number);
        var producers = HeadOf(QueuePart.Room, rows);
        bool fits = producers.Waiting == 0;
        Mutants.Swap(Mutant.QueueAdderPassesWhoWaits, ref fits, true);
        fits = fits && HeadOf(QueuePart.Items, rows).Items < capacity;
        if (fits)
            AddItem(QueuePart.Items, 0, value, rows);
        else
        {
            producers.Ready = capacity;
            var terms = new TakeTerms(QueuePart.Room, 0, 1, 0);
            Wait(
                ref producers,
                key,
                new TakenItem
                {
                    HasValue = true,
                    Value = value,
                    Terms = terms,
                },
                fence,
                rows
            );
            SetHead(QueuePart.Room, producers, rows);
            AdmitProducer(rows); // the capacity may have grown
        }
        answer.Int64(fits ? rows.Version : 0);
        answer.Sized(key);
        return AnswerCode.Done;
    }

    /// <summary>Admits the first waiting producer if the queue has capacity.</summary>
    private void AdmitProducer(Rows rows)
    {
        var producers = HeadOf(QueuePart.Room, rows);
        if (producers.Waiting == 0 || HeadOf(QueuePart.Items, rows).Items >= producers.Ready)
            return;
        var turn = TakeFirst(ref producers, QueuePart.Room, rows, out var key, out var row);
        if (turn == WaiterTurn.SessionEnded)
            return;
        SetHead(QueuePart.Room, producers, rows);
        if (turn == WaiterTurn.Served)
        {
            var waited = Decode(row.Value);
            Encode(new TakenItem { Token = rows.Version, Terms = waited.Terms });
            rows.Put(key, _taken.Written, row.Owner, tellsEnd: true);
            AddItem(QueuePart.Items, 0, waited.Value, rows);
        }
        if (producers.Waiting > 0 && HeadOf(QueuePart.Items, rows).Items < producers.Ready)
            Continue(QueuePart.Room, rows);
    }

    /// <summary>Ends the waits of up to <paramref name="left"/> producers as if their items had been added and then removed.</summary>
    private void ClearProducers(ref int left, Rows rows)
    {
        var producers = HeadOf(QueuePart.Room, rows);
        Encode(new TakenItem { Token = rows.Version, Terms = new TakeTerms(QueuePart.Room, 0, 1, 0) });
        for (; left > 0 && producers.Waiting > 0 && rows.HasBudget; left--)
        {
            var turn = TakeFirst(ref producers, QueuePart.Room, rows, out var key, out var row);
            if (turn == WaiterTurn.SessionEnded)
                break;
            if (turn == WaiterTurn.Served)
                rows.Put(key, _taken.Written, row.Owner, tellsEnd: true);
        }
        SetHead(QueuePart.Room, producers, rows);
        AdmitProducerLater(rows);
    }

    /// <summary>Admits a producer in a separate log entry, because a large item may not fit into what remains of this one.</summary>
    private static void AdmitProducerLater(Rows rows)
    {
        if (HeadOf(QueuePart.Room, rows).Waiting > 0)
            Continue(QueuePart.Room, rows);
    }

    private static void Continue(QueuePart part, Rows rows)
    {
        Span<byte> key = stackalloc byte[QueueKeys.HeadBytes];
        QueueKeys.WriteHead(key, part);
        rows.Continue(key);
    }

    /// <summary>Removes the first waiter from the wait queue, unless its session has ended.</summary>
    private WaiterTurn TakeFirst(ref QueueHead head, QueuePart part, Rows rows, out ReadOnlySpan<byte> key, out Row row)
    {
        QueueKeys.Write(_positionKey, QueueRow.Position, part, head.FirstWaiting);
        key = default;
        row = default;
        if (!rows.TryGetFrom(_positionKey, out var place))
            return WaiterTurn.SessionEnded;
        head.FirstWaiting = QueueKeys.NumberOf(place.Key);
        key = place.Value[..QueueKeys.TakerBytes];
        if (!rows.TryGet(key, out row))
            return WaiterTurn.SessionEnded;
        head.Waiting--;
        head.FirstWaiting++;
        var fence = new ByteReader(place.Value[QueueKeys.TakerBytes..]);
        bool passes = fence.AtEnd || rows.StillPasses(FenceMark.Read(ref fence));
        Mutants.Swap(Mutant.QueueWaiterUnfenced, ref passes, true);
        rows.Delete(place.Key);
        if (passes && rows.Sessions?.IsRevoked(row.Owner) != true)
            return WaiterTurn.Served;
        rows.Delete(key);
        return WaiterTurn.Fenced;
    }

    private enum WaiterTurn
    {
        Served,

        /// <summary>Its row is deleted, because its session is revoked or its fence no longer passes. Its client calls again.</summary>
        Fenced,

        /// <summary>The queue continues when the due list reports the end of that session.</summary>
        SessionEnded,
    }
}
