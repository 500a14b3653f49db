using System.Buffers.Binary;
using Quorate.Primitives.Maps;
using Quorate.Wire;

namespace Quorate.Primitives.Queues;

/// <summary>
/// Implements logs and topics (primitives.md §9): keyed data whose positions the members assign. A topic keeps only its last message, which
/// carries the position from which numbering continues.
/// </summary>
internal sealed class RecordLog(KeyedData data, bool keepsAll) : IPrimitive
{
    private const int NumberBytes = sizeof(long);
    private readonly ByteWriter _record = new(256);

    /// <summary>Gets the key of the only row of a log that is not a record.</summary>
    public static ReadOnlySpan<byte> LastPositionKey => [0];

    public void TrimBuffers(int max) => _record.Trim(max);

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if ((RecordOperation)operation != RecordOperation.Append)
            return data.Command(operation, ref arguments, rows, answer);
        var mark = FenceMark.Read(ref arguments);
        var value = arguments.Sized();
        if (rows.IsFenced(mark))
            return AnswerCode.Fenced;
        answer.Int64(keepsAll ? Append(value, rows) : Publish(value, rows));
        return AnswerCode.Done;
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        data.Read(operation, ref arguments, rows, answer);

    private long Append(ReadOnlySpan<byte> value, Rows rows)
    {
        long position = NextPosition(LastPositionKey, rows);
        Span<byte> key = stackalloc byte[1 + NumberBytes];
        Span<byte> number = stackalloc byte[NumberBytes];
        key[0] = 1;
        BinaryPrimitives.WriteInt64BigEndian(key[1..], position);
        BinaryPrimitives.WriteInt64LittleEndian(number, position);
        _record.Clear();
        _record.Int64(rows.TimeMillis);
        _record.Bytes(value);
        rows.Put(key, _record.Written);
        rows.Put(LastPositionKey, number);
        return position;
    }

    private long Publish(ReadOnlySpan<byte> value, Rows rows)
    {
        long position = NextPosition(default, rows);
        _record.Clear();
        _record.Int64(position);
        _record.Int64(rows.TimeMillis);
        _record.Bytes(value);
        rows.Put(default, _record.Written);
        return position;
    }

    private static long NextPosition(ReadOnlySpan<byte> key, Rows rows) =>
        rows.TryGet(key, out var row) ? new ByteReader(row.Value).Int64() + 1 : 1;
}
