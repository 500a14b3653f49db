using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>The fields that precede the changes in a transaction of the <see cref="RowStore"/>.</summary>
internal readonly ref struct TransactionHeader
{
    /// <summary>The version that marks a postponed transaction.</summary>
    public const long PostponedVersion = -1;

    public long Version { get; private init; }
    public long Number { get; private init; }
    public long Confirmed { get; private init; }
    public ReadOnlySpan<byte> Answer { get; private init; }
    public ReadOnlySpan<byte> Scope { get; private init; }
    public bool HasChanges { get; private init; }

    public bool IsPostponed => Version == PostponedVersion;

    /// <summary>Gets whether the changes may be applied in several turns. The member itself reads the catalog of groups at any time.</summary>
    public bool MayBeDivided => Scope is not [(byte)PrimitiveKind.Groups, ..];

    public static TransactionHeader Read(scoped ref ByteReader r)
    {
        r.Byte();
        return new()
        {
            Version = r.Int64(),
            Number = r.Int64(),
            Confirmed = r.Int64(),
            Answer = r.Sized(),
            Scope = r.Sized(),
            HasChanges = !r.AtEnd,
        };
    }

    /// <param name="counts">Whether the transaction was applied at the version for which it was prepared.</param>
    public void WriteResult(bool counts, ByteWriter result)
    {
        result.Int64(Number);
        if ((counts || IsPostponed) && Answer.Length > 0)
            result.Bytes(Answer);
        else
            result.Byte((byte)(counts ? AnswerCode.Done : AnswerCode.Busy));
    }
}
