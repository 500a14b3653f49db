using Quorate.Primitives.Fencing;
using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Runs the reads of the primitives, and encodes their results and refusals.</summary>
internal sealed class RowQueries(Dictionary<PrimitiveKind, IPrimitive> primitives, Rows view, RowLocks locks)
{
    /// <summary>Answers a read from the applied state.</summary>
    /// <param name="query">Kind, name, operation and arguments, as in <see cref="ClientFrame.Ask"/>.</param>
    /// <param name="answer">Receives the code and its payload. After Locked, that is a full key for <see cref="RowStore.LockOf"/>.</param>
    /// <param name="since">For a read that has waited for a lock, the version that was applied when it first ran.</param>
    public void Answer(ReadOnlySpan<byte> query, ByteWriter answer, long since)
    {
        var r = new ByteReader(query);
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        byte operation = r.Byte();
        int start = answer.Length;
        answer.Byte((byte)AnswerCode.Done);
        string? refusal =
            r.Failed || !RowKeys.IsName(name) ? RowStore.NoRequest
            : !primitives.ContainsKey(kind) ? RowStore.UnknownKind
            : null;
        try
        {
            if (refusal is null)
            {
                view.BeginRead(kind, name, since);
                var code = primitives[kind].Read(operation, ref r, view, answer);
                answer.Array[start] = (byte)code; // the writer may have replaced its array
                if (r.Failed || !r.AtEnd)
                    refusal = RowStore.WrongArguments;
            }
        }
        catch (FunctionException e)
        {
            refusal = e.Message;
        }
        catch (UnconfirmedFenceException unconfirmed)
        {
            answer.Length = start;
            answer.Bytes(unconfirmed.Answer);
            return;
        }
        catch (LockedException)
        {
            answer.Length = start;
            answer.Byte((byte)AnswerCode.Locked);
            answer.Bytes(locks.ConflictKey.Written);
            return;
        }
        if (refusal is null)
            return;
        answer.Length = start;
        answer.Byte((byte)AnswerCode.Invalid);
        answer.Text(refusal);
    }
}
