namespace Quorate.Runtime.Membership;

/// <summary>Formats the result of a membership change so that an unknown outcome can be distinguished from a refusal.</summary>
internal static class ChangeOutcome
{
    /// <summary>Ends every message about a change that was neither confirmed nor refused. The audit log records it as unknown.</summary>
    public const string MayHappen = "; it may happen yet";

    /// <returns>Why the change is not done, or <see langword="null"/> if it is.</returns>
    public static string? ErrorOf(AnswerKind outcome, string? reason) =>
        outcome switch
        {
            AnswerKind.Done => null,
            AnswerKind.Unknown => (reason ?? "the outcome is unknown") + MayHappen,
            _ => reason ?? $"the outcome is {outcome}",
        };
}
