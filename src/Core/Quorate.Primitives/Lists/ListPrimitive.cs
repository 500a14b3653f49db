using Quorate.Wire;

namespace Quorate.Primitives.Lists;

/// <summary>Implements lists (<see cref="ListOperation"/>, primitives.md §16).</summary>
internal sealed class ListPrimitive : IPrimitive
{
    private const int MaxPageItems = 1_024;

    /// <summary>The number of a cleared list's rows that one log entry deletes.</summary>
    private const int MaxDeleted = 2_000;

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if (rows.Level < Since.Lists)
            return answer.Refuse(RowStore.UnknownKind);
        var mark = FenceMark.Read(ref arguments);
        if ((ListOperation)operation == ListOperation.Mark && mark.Kind != default)
            return rows.TryMark(mark) ? AnswerCode.Done : PrimitiveAnswers.Fenced(ref arguments);
        if (rows.IsFenced(mark))
            return PrimitiveAnswers.Fenced(ref arguments);
        var list = new ListTree(ListHead.Of(rows), rows);
        return (ListOperation)operation switch
        {
            ListOperation.Add => Insert(list, list.Head.Count, arguments.Sized(), rows),
            ListOperation.Insert => Insert(list, arguments.Int64(), arguments.Sized(), rows),
            ListOperation.Set => Set(list, arguments.Int64(), arguments.Sized(), rows),
            ListOperation.Remove => Remove(list, arguments.Int64(), rows),
            ListOperation.Clear => Clear(list.Head, rows),
            _ => answer.Refuse("A list has no such command."),
        };
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if (rows.IsFenced(FenceMark.Read(ref arguments)))
            return PrimitiveAnswers.Fenced(ref arguments);
        if ((ListOperation)operation is not (ListOperation.Count or ListOperation.Read))
            return answer.Refuse("A list has no such read.");
        var list = new ListTree(ListHead.Of(rows), rows);
        answer.Int64(list.Head.Count);
        if ((ListOperation)operation == ListOperation.Read)
            ReadPage(list, arguments.Int64(), arguments.Int32(), rows, answer);
        return AnswerCode.Done;
    }

    /// <summary>Deletes the next rows of a cleared list, starting at the key of <paramref name="row"/>.</summary>
    public void Ended(in Row row, Rows rows)
    {
        var generation = row.Key[..ListHead.GenerationBytes];
        var from = row.Key;
        for (int left = MaxDeleted; rows.Scan(from).TryNext(generation, out var next); left--)
        {
            if (left == 0)
            {
                rows.Continue(next.Key);
                return;
            }
            rows.Delete(next.Key);
            from = next.Key;
        }
    }

    public static void Append(ReadOnlySpan<byte> value, Rows rows)
    {
        var list = new ListTree(ListHead.Of(rows), rows);
        Insert(list, list.Head.Count, value, rows);
    }

    private static AnswerCode Insert(ListTree list, long index, ReadOnlySpan<byte> value, Rows rows)
    {
        if (index < 0 || index > list.Head.Count)
            return AnswerCode.No;
        if (list.Head.Count == 0)
            list.Head.Generation = list.Head.Revision = rows.Version;
        if (index < list.Head.Count)
            list.Head.Revision = rows.Version;
        list.Insert(index, value);
        list.Head.Store(rows);
        return AnswerCode.Done;
    }

    private static AnswerCode Set(ListTree list, long index, ReadOnlySpan<byte> value, Rows rows)
    {
        if (!Has(list, index))
            return AnswerCode.No;
        list.Set(index, value);
        (list.Head with { Revision = rows.Version }).Store(rows);
        return AnswerCode.Done;
    }

    private static AnswerCode Remove(ListTree list, long index, Rows rows)
    {
        if (!Has(list, index))
            return AnswerCode.No;
        list.Remove(index);
        (list.Head with { Revision = rows.Version }).Store(rows);
        return AnswerCode.Done;
    }

    /// <summary>Deletes the head, which empties the list. <see cref="Ended"/> deletes the other rows later.</summary>
    private static AnswerCode Clear(in ListHead head, Rows rows)
    {
        if (head.Count == 0)
            return AnswerCode.Done;
        default(ListHead).Store(rows);
        rows.Continue(head.KeyOf(0, stackalloc byte[ListHead.KeyBytes]));
        return AnswerCode.Done;
    }

    private static void ReadPage(in ListTree list, long index, int max, Rows rows, ByteWriter answer)
    {
        answer.Int64(list.Head.Revision);
        int start = answer.Length;
        int count = 0;
        answer.Int32(0);
        for (; count < Math.Min(max, MaxPageItems) && Has(list, index + count); count++)
        {
            var value = list.Get(index + count);
            if (count > 0 && answer.Length - start + sizeof(int) + value.Length > rows.StoreLimits.PageBytes)
                break;
            answer.Sized(value);
        }
        answer.PatchInt32(start, count);
    }

    private static bool Has(in ListTree list, long index) => index >= 0 && index < list.Head.Count;
}
