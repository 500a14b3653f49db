using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>
/// Implements countdowns (primitives.md §9): a number that decreases to zero and stays there. The row also records the version at which it
/// last reached zero, so a waiter does not miss a zero that was followed by a reset.
/// </summary>
internal sealed class Countdown(KeyedData data) : IPrimitive
{
    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if ((CountdownOperation)operation is not (CountdownOperation.Signal or CountdownOperation.Reset))
            return data.Command(operation, ref arguments, rows, answer);
        var mark = FenceMark.Read(ref arguments);
        long count = arguments.Int64();
        if (rows.IsFenced(mark))
            return AnswerCode.Fenced;
        if (count < 0)
            return answer.Refuse("a countdown begins at 0 or more");
        var before = rows.TryGet(default, out var row) ? CountdownRow.Read(row.Value) : new(count, 0);
        bool isSignal = (CountdownOperation)operation == CountdownOperation.Signal;
        bool isOver = before.Left == 0;
        Mutants.Swap(Mutant.CountdownPassesZero, ref isOver, false);
        long left =
            !isSignal ? count
            : isOver ? 0
            : before.Left - 1;
        long zeroAt = left == 0 && before.Left > 0 ? rows.Version : before.ZeroAt;
        Mutants.Swap(Mutant.CountdownForgetsZero, ref zeroAt, 0);
        Span<byte> value = stackalloc byte[CountdownRow.Bytes];
        new CountdownRow(left, zeroAt).Write(value);
        if (!isSignal || before.Left > 0)
            rows.Put(default, value);
        answer.Int64(left);
        return AnswerCode.Done;
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        data.Read(operation, ref arguments, rows, answer);
}
