using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Writes the failure responses that several primitives share.</summary>
internal static class PrimitiveAnswers
{
    /// <summary>Rejects a request. The reason is replicated, like that of a <see cref="FunctionException"/>.</summary>
    public static AnswerCode Refuse(this ByteWriter answer, string reason)
    {
        answer.Text(reason);
        return AnswerCode.Invalid;
    }

    /// <summary>
    /// Names a kind in a refusal that older members also compute. They print a kind that was added after their release as its number.
    /// </summary>
    public static string FrozenName(PrimitiveKind kind) => kind.ToString(kind > PrimitiveKind.Groups ? "D" : "G");

    /// <summary>Reports which part of a transaction failed, and why. The index is -1 if no single part is at fault.</summary>
    public static AnswerCode FailPart(this ByteWriter answer, int index, AnswerCode code)
    {
        answer.Int32(index);
        answer.Byte((byte)code);
        return AnswerCode.No;
    }

    /// <summary>Skips the remaining arguments and rejects the request as fenced.</summary>
    public static AnswerCode Fenced(ref ByteReader arguments)
    {
        arguments.Bytes(arguments.Remaining);
        return AnswerCode.Fenced;
    }
}
