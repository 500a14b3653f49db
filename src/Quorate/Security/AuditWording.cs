namespace Quorate.Hosting;

/// <summary>Keeps the wording of the protocols' refusals stable in the audit log, because programs may match on it.</summary>
internal static class AuditWording
{
    /// <summary>Each phrase of an error message, and what the audit log records for it. They are replaced in this order.</summary>
    internal static readonly (string Shown, string Audited)[] Phrases =
    [
        // Membership changes and leadership transfers
        (" is not a voter", " is no voter"),
        ("the leader is still completing earlier proposals", "what the leader inherited is not chosen yet"),
        ("might not intersect among", "need not meet among"),
        ("their sum must exceed", "together they must be more than"),
        ("this member is not on a ring with a quorum", "no ring decides here now"),
        ("quorums before and after the change need not meet", "a quorum before the change and one after it need not meet"),
        ("the change was lost when the ring re-formed", "another log went on without it"),
        ("Totem has no leadership to transfer", "nobody leads a ring"),
        ("PBFT has no leadership to transfer", "nobody leads, so there is nothing to hand over"),
        // Accepting a loss
        (
            "PBFT repairs damaged decisions from other members, so there is no loss to accept",
            "decisions that are damaged here are put back from the other members; nothing is given up"
        ),
        (", so there is no loss to accept", ": nothing needs to be accepted"),
        ("is the leader and will repair the damage", "leads and brings this one past its damage"),
        ("another member is repairing the damage", "another member brings this one past its damage"),
        ("no index was specified", "no index is named"),
        ("the damaged indexes are", "damaged are"),
        ("is the snapshot that the log begins on", "is what the log begins on"),
        ("only a leader's snapshot can restore it", "only a leader's snapshot brings it back"),
        ("only another member's snapshot can restore it", "only a snapshot of another member brings it back"),
        (" is also damaged and would be lost with index ", " above "),
        (": specify it as well", " is damaged, too, and would be lost with it: name it as well"),
    ];

    public static string Of(string reason) =>
        Phrases.Aggregate(reason, static (text, phrase) => text.Replace(phrase.Shown, phrase.Audited, StringComparison.Ordinal));
}
