using Quorate.Wire;

namespace Quorate.Primitives.Fencing;

/// <summary>Reports that a request cannot be validated until its token is confirmed and marked. The request has no effect.</summary>
internal sealed class UnconfirmedFenceException : Exception
{
    private readonly ByteWriter _answer = new(64);

    /// <param name="isMark">Whether the request does nothing but mark the fence.</param>
    public UnconfirmedFenceException(in FenceMark fence, bool isMark)
    {
        _answer.Byte((byte)AnswerCode.Unconfirmed);
        _answer.Int32(-1);
        _answer.Bool(isMark);
        fence.Write(_answer);
    }

    /// <summary>Records which part of a transaction has the fence.</summary>
    public void SetPart(int index) => _answer.PatchInt32(sizeof(AnswerCode), index);

    /// <summary>Gets the answer for the client's member, as <see cref="AnswerCode.Unconfirmed"/> describes it.</summary>
    public ReadOnlySpan<byte> Answer => _answer.Written;
}
