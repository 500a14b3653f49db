using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Queues;

/// <summary>
/// Implements barriers (primitives.md §9): participants wait until enough have arrived, and are then released together. Arrivals are rows
/// owned by their sessions. Completeness is checked through the due list, so a session that ended before the last arrival does not count.
/// </summary>
internal sealed class BarrierPrimitive : IPrimitive
{
    /// <summary>The maximum number of participants. One transaction releases a whole phase, so none can leave partway through.</summary>
    private const int MaxParticipants = 1_000;

    private const byte Head = 1;
    private const byte Arrival = 2;
    private const byte Position = 3;
    private const int HeadBytes = sizeof(long) + sizeof(int);
    private const int ArrivalBytes = 1 + 8 + 8;
    private const int PositionBytes = 1 + 8;

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        (BarrierOperation)operation switch
        {
            BarrierOperation.Arrive => Arrive(arguments.Int32(), rows, answer),
            BarrierOperation.Leave => Leave(arguments.Int64(), rows, answer),
            _ => answer.Refuse("a barrier has no such command"),
        };

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if ((BarrierOperation)operation != BarrierOperation.Count)
            return answer.Refuse("a barrier has no reads");
        answer.Int64(ReadHead(rows).Waiting);
        return AnswerCode.Done;
    }

    /// <summary>Handles the end of a participant's session, or checks whether the phase is complete.</summary>
    public void Ended(in Row row, Rows rows)
    {
        if (row.Key[0] == Head)
            OpenIfComplete(rows);
        else if (PhaseOf(row) == 0)
            StopWaiting(row.Created, rows);
    }

    private static AnswerCode Arrive(int participants, Rows rows, ByteWriter answer)
    {
        if (participants is < 1 or > MaxParticipants)
            return answer.Refuse($"a barrier has 1 to {MaxParticipants} participants");
        Span<byte> key = stackalloc byte[ArrivalBytes];
        Span<byte> place = stackalloc byte[PositionBytes];
        Span<byte> phase = stackalloc byte[sizeof(long)];
        RowKeys.Tagged(key, Arrival, rows.Session, rows.Number);
        RowKeys.Tagged(place, Position, rows.Version);
        phase.Clear();
        rows.Put(key, phase, rows.Session, tellsEnd: true);
        rows.Put(place, key);
        long waiting = ReadHead(rows).Waiting + 1;
        WriteHead(waiting, participants, rows);
        if (waiting >= participants)
            rows.Continue([Head]);
        answer.Int64(0);
        answer.Sized(key);
        return AnswerCode.Done;
    }

    private static AnswerCode Leave(long number, Rows rows, ByteWriter answer)
    {
        Span<byte> key = stackalloc byte[ArrivalBytes];
        RowKeys.Tagged(key, Arrival, rows.Session, number);
        if (!rows.TryGet(key, out var row))
            return AnswerCode.NotHeld;
        if (rows.Level >= Since.BarrierPhases)
            answer.Int64(PhaseOf(row));
        rows.Delete(key);
        if (PhaseOf(row) == 0)
            StopWaiting(row.Created, rows);
        return AnswerCode.Done;
    }

    /// <summary>Removes a waiter, unless it was already released.</summary>
    private static void StopWaiting(long came, Rows rows)
    {
        Span<byte> place = stackalloc byte[PositionBytes];
        RowKeys.Tagged(place, Position, came);
        if (!rows.TryGet(place, out _))
            return;
        rows.Delete(place);
        var (waiting, participants) = ReadHead(rows);
        WriteHead(waiting - 1, participants, rows);
    }

    /// <summary>Releases the earliest arrivals if there are enough for a phase.</summary>
    private static void OpenIfComplete(Rows rows)
    {
        var (waiting, participants) = ReadHead(rows);
        bool isComplete = waiting > 0 && waiting >= participants;
        Mutants.Swap(Mutant.BarrierCountsWhoLeft, ref isComplete, waiting > 0);
        if (!isComplete)
            return;
        Span<byte> place = stackalloc byte[PositionBytes];
        Span<byte> phase = stackalloc byte[sizeof(long)];
        RowKeys.Tagged(place, Position, 0);
        BinaryPrimitives.WriteInt64LittleEndian(phase, rows.Version);
        bool found = rows.TryGetFrom(place, out var next);
        for (int left = participants; left > 0 && found; left--)
        {
            // A participant whose session has just ended was present at the last arrival, so it counts.
            if (rows.TryGet(next.Value, out _))
                rows.SetValue(next.Value, phase);
            rows.Delete(next.Key);
            waiting--;
            found = rows.TryGetAfter(next.Key, out next);
        }
        WriteHead(waiting, participants, rows);
        if (waiting >= participants)
            rows.Continue([Head]);
    }

    public static (long Waiting, int Participants) ReadHead(Rows rows)
    {
        if (!rows.TryGet([Head], out var row))
            return default;
        var r = new ByteReader(row.Value);
        return (r.Int64(), r.Int32());
    }

    private static void WriteHead(long waiting, int participants, Rows rows)
    {
        if (waiting == 0)
        {
            rows.Delete([Head]);
            return;
        }
        Span<byte> value = stackalloc byte[HeadBytes];
        BinaryPrimitives.WriteInt64LittleEndian(value, waiting);
        BinaryPrimitives.WriteInt32LittleEndian(value[sizeof(long)..], participants);
        rows.SetValue([Head], value);
    }

    private static long PhaseOf(in Row row) => BinaryPrimitives.ReadInt64LittleEndian(row.Value);
}
