using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Recognizes the answer to a <see cref="DataOperation.Change"/> whose condition failed. It contains the stored entry, which a user who
/// may only write must not see.
/// </summary>
internal static class ConditionAnswer
{
    /// <summary>The answer code, the index of the failed change, and whether its row exists.</summary>
    public const int BytesBeforeEntry = 1 + sizeof(int) + 1;

    /// <summary>Checks whether an answer has the layout of a failed condition, which ends with a version and a value.</summary>
    public static bool ShowsEntry(ReadOnlySpan<byte> answer)
    {
        var r = new ByteReader(answer);
        if ((AnswerCode)r.Byte() != AnswerCode.No)
            return false;
        r.Bytes(BytesBeforeEntry - 1 + sizeof(long));
        r.Sized();
        bool shows = r.Ok && r.AtEnd;
        Mutants.Swap(Mutant.WriterSeesStoredValue, ref shows, false);
        return shows;
    }

    /// <summary>
    /// Copies a list of unconfirmed answers without those that show an entry, because the list does not say which name each is about.
    /// Such a command had no effect, and a client sends a command again if it finds no answer to it.
    /// </summary>
    public static void CopyOthers(ReadOnlySpan<byte> answers, ByteWriter into)
    {
        var r = new ByteReader(answers);
        int at = into.Length;
        int count = 0;
        into.Int32(0);
        for (int left = r.Int32(); left > 0; left--)
        {
            long number = r.Int64();
            long zxid = r.Int64();
            var answer = r.Sized();
            if (ShowsEntry(answer))
                continue;
            into.Int64(number);
            into.Int64(zxid);
            into.Sized(answer);
            count++;
        }
        into.PatchInt32(at, count);
    }
}
