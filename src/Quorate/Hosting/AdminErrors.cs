using Quorate.Client;
using Quorate.Runtime.Membership;

namespace Quorate.Hosting;

/// <summary>Creates the exceptions of administrative calls.</summary>
internal static class AdminErrors
{
    /// <summary>Phrases of the errors that members of different releases forward to each other, and their replacements.</summary>
    private static readonly (string Phrase, string Replacement)[] s_phrases =
    [
        ("; it may happen yet", "; the operation may still take effect"),
        ("this member does not lead", "this member is not the leader"),
        ("is not in the cluster, or not any more: ask another one", "is not part of the cluster: use another member"),
        (" is in the configuration already", " is already in the configuration"),
        (" votes already", " is already a voter"),
        (
            " was never heard: start it, with the members of this group and itself in --members",
            " has never connected: start it with a --members list that includes both the current members and the new one"
        ),
        (
            ": it has no address where another one could reach it; start it again with ",
            ", so other members cannot reach it: start it again with "
        ),
    ];

    public static QuorateException Create(string reason) => Create(ChangeError.Refused(reason));

    public static QuorateException Create(ChangeError error)
    {
        string text = RefusalTexts.RewordTrouble(error.Text); // a removal reports the trouble of the member's groups
        foreach (var (phrase, replacement) in s_phrases)
            text = text.Replace(phrase, replacement, StringComparison.Ordinal);
        return new(text) { ChangeFailure = error.Kind };
    }
}
