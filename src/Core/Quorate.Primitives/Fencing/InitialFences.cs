using Quorate.Wire;

namespace Quorate.Primitives.Fencing;

/// <summary>
/// Implements fencing under <see cref="RulesLevel.Initial"/>, which applies during a rolling upgrade and when Totem or PBFT replay old
/// entries. These rules are correct only for locks in the same partition. Do not change them: old members must compute the same rows and
/// answers.
/// </summary>
internal sealed class InitialFences(FenceMarks marks)
{
    private readonly ByteWriter _key = new(128);

    public bool Refuses(in FenceMark fence, Rows asker)
    {
        if (fence.Kind is not (PrimitiveKind.Lock or PrimitiveKind.ReaderWriterLock or PrimitiveKind.Election))
            throw new FunctionException("only what one alone can hold is a fence");
        if (fence.Token <= 0 || !RowKeys.IsName(fence.Name))
            throw new FunctionException("a fence has the name of its line and the token of a grant");
        return fence.Token < (marks.Find(asker, KeyOf(fence))?.Token ?? marks.Evicted(asker).HighestToken);
    }

    public AnswerCode Mark(in FenceMark fence, Rows asker)
    {
        if (Refuses(fence, asker))
            return AnswerCode.Fenced;
        if (fence.Token >= asker.Version)
            throw new FunctionException("nobody was granted anything by this token yet");
        if (marks.Find(asker, KeyOf(fence))?.Token != fence.Token)
            marks.Put(asker, KeyOf(fence), new StoredMark(fence.Token, IsConfirmed: false));
        return AnswerCode.Done;
    }

    /// <summary>Gets the key of the mark, with the name as the client spelled it.</summary>
    public ReadOnlySpan<byte> KeyOf(in FenceMark fence)
    {
        FenceMarks.BeginKey(_key, fence.Kind);
        _key.Bytes(fence.Name);
        return _key.Written;
    }
}
