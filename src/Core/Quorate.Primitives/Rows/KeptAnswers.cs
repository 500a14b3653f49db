using System.Buffers.Binary;

namespace Quorate.Primitives;

/// <summary>Reads the number of a session's last command, and its unconfirmed responses (primitives.md §5).</summary>
internal static class KeptAnswers
{
    /// <inheritdoc cref="RowStore.LastNumberOf"/>
    public static long LastNumberOf(RowTable rows, long session)
    {
        Span<byte> key = stackalloc byte[RowKeys.SessionBytes];
        RowKeys.WriteSession(key, session);
        int row = rows.Find(key);
        return row == 0 ? 0 : BinaryPrimitives.ReadInt64LittleEndian(rows.Value(row));
    }

    /// <inheritdoc cref="RowStore.WriteUnconfirmed"/>
    public static void Write(RowTable rows, long session, long confirmed, ByteWriter into)
    {
        var answers = rows.Answers.From(session, Math.Max(confirmed, 0) + 1);
        into.Int32(answers.Length);
        foreach (var (number, row) in answers)
        {
            into.Int64(number);
            into.Int64(rows[row].Version);
            into.Sized(rows.Value(row));
        }
    }

    /// <inheritdoc cref="RowStore.TryFindAnswer"/>
    public static bool TryFind(RowTable rows, long session, long from, out long number, out int bytes)
    {
        var answers = rows.Answers.From(session, from);
        (number, bytes) = answers is [var first, ..] ? (first.Number, rows[first.Row].ValueLength) : default;
        return !answers.IsEmpty;
    }
}
