using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Support;

/// <summary>Stores rows without conditions, which is all that the tests of follows need from a primitive.</summary>
internal sealed class UnconditionalMap : IPrimitive
{
    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        FenceMark.Read(ref arguments);
        for (int left = arguments.Int32(); left > 0; left--)
        {
            var change = DataChange.Read(ref arguments);
            if (change.Action == DataAction.Remove)
                rows.Delete(change.Key);
            else
                rows.Put(change.Key, change.Value, change.IsOwned ? rows.Session : 0);
            answer.Int64(0);
        }
        return AnswerCode.Done;
    }

    /// <summary>Implements <see cref="DataOperation.Read"/> with very small pages, so that a listing needs many.</summary>
    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        FenceMark.Read(ref arguments);
        var from = arguments.Sized();
        var to = arguments.Sized();
        arguments.Bool();
        arguments.Bool();
        arguments.Int32();
        int at = answer.Length,
            count = 0;
        answer.Int32(0);
        bool isThere = rows.TryGetFrom(from, out var row);
        for (; isThere && count < 3 && (to.IsEmpty || row.Key.SequenceCompareTo(to) < 0); count++)
        {
            answer.Sized(row.Key);
            answer.Int64(row.Version);
            answer.Sized(row.Value);
            isThere = rows.TryGetAfter(row.Key, out row);
        }
        answer.PatchInt32(at, count);
        answer.Bool(isThere && (to.IsEmpty || row.Key.SequenceCompareTo(to) < 0));
        return AnswerCode.Done;
    }

    public void Ended(in Row row, Rows rows) { }
}
