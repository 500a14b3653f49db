using Quorate.Lessons.Runs;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>Describes the answers of members as messages.</summary>
internal static class Replies
{
    public static MessageContent Ok(string label) => new MessageContent("OK", label).AsReply();

    /// <param name="label">The label of a successful reply.</param>
    public static MessageContent To(CallResult result, string label = "") =>
        result.Code switch
        {
            AnswerCode.Done => Ok(label),
            AnswerCode.No => Refusal("Conflict"),
            AnswerCode.Fenced => Refusal("Fenced"),
            _ => Refusal("Unknown"),
        };

    private static MessageContent Refusal(string type) => new(type, "") { Tone = Tone.Warning };
}
