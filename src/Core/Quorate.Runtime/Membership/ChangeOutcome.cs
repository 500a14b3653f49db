namespace Quorate.Runtime.Membership;

/// <summary>Converts a protocol's answer to the result of an administrative change.</summary>
internal static class ChangeOutcome
{
    /// <returns>Why the change is not done, or <see langword="null"/> if it is.</returns>
    public static ChangeError? ErrorOf(AnswerKind outcome, string? reason)
    {
        string text = reason ?? $"the outcome is {outcome}";
        return outcome switch
        {
            AnswerKind.Done => null,
            AnswerKind.Unknown => ChangeError.Unknown(reason ?? "the outcome is unknown"),
            AnswerKind.Busy => new(ChangeFailure.Busy, text),
            AnswerKind.Redirect => new(ChangeFailure.NotLeader, text),
            _ => ChangeError.Refused(text),
        };
    }
}
