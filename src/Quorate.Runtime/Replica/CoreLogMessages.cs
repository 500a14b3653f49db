using System.Globalization;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Turns the log events of protocol cores into sentences for operators. A core logs a fixed string and up to three numbers, which traces
/// show unchanged. Above the debug level, the readers do not know the protocol, so those events have a template here.
/// </summary>
internal static class CoreLogMessages
{
    /// <summary>
    /// The prefix of each core event, its kind and its template. {0} to {2} are the numbers, and {3} is the text after the prefix.
    /// </summary>
    private static readonly (string Fact, LogEvent Kind, string Sentence)[] s_templates =
    [
        ("damaged entry brought back", LogEvent.Mended, "damaged entry repaired by the leader: entry {0} of term {1}"),
        (
            "damaged entry leaves the mark, the voters never had it",
            LogEvent.Mended,
            "damaged entry {0} of term {1} is discarded: a majority of the voters never had it, so it was never acknowledged to a client"
        ),
        (
            "damaged entry leaves the mark, an operator accepts its loss",
            LogEvent.Mended,
            "damaged entry {0} of term {1} is lost: an operator accepted the loss"
        ),
        (
            "whole entries above go with it",
            LogEvent.Mended,
            "the undamaged entries {0} to {1} are discarded too, because they follow a discarded entry"
        ),
        ("nothing is damaged any more", LogEvent.Mended, "no damaged entries remain: the log ends at entry {0} of term {1}"),
        (
            "an operator accepts the loss of everything",
            LogEvent.Mended,
            "all entries from {0} to {1} are lost: an operator accepted the loss"
        ),
        ("a hole is closed", LogEvent.Protocol, "no value was decided at positions {0} to {1}: they remain empty"),
        ("takes part and votes", LogEvent.Configuration, "this member is a voter as of membership change {0}"),
        (
            "joins, and catches up before it votes",
            LogEvent.Configuration,
            "this member joins with membership change {0}, and catches up before it votes"
        ),
        ("stands aside, promises nothing and proposes nothing: ", LogEvent.Removed, "this member is not participating: {3}"),
        ("stands aside: ", LogEvent.Removed, "this member is not participating: {3}"),
        ("a change of the group did not come about", LogEvent.Configuration, "a membership change did not complete and will be retried"),
        (
            "group lost",
            LogEvent.GroupLost,
            "group lost: {0} of {1} voters came back without their records, and the remaining voters are not a majority. To start over, "
                + "stop all members, remove their data directories, and start them again"
        ),
        ("a member lies: ", LogEvent.MemberRefused, "member {0} violated the protocol: {3} (view {1}, slot {2})"),
        ("the state here is not usable: ", LogEvent.Damage, "the state of this member is not usable from slot {0} on: {3}"),
        (
            "a part of a snapshot is not what was certified",
            LogEvent.SnapshotFailed,
            "part {1} of the snapshot at slot {0} does not match the certified digest and is requested again"
        ),
        ("delivered entries are lost", LogEvent.Damage, "the entries {0} to {1} are lost: a primary failed before they were replicated"),
        (
            "asks for the removal of",
            LogEvent.Configuration,
            "member {0} is lagging (it has {1} of {2} entries): writes will not wait for it"
        ),
        ("takes over in term", LogEvent.Protocol, "this member takes over as primary, in term {0}, after entry {1}"),
        (
            "named primary without a state",
            LogEvent.Damage,
            "this member was chosen as primary but has lost its data: another member must take over"
        ),
        ("steps down: another row", LogEvent.Protocol, "this member is no longer the primary: the view has changed (term {0})"),
        ("steps down: no seat any more", LogEvent.Protocol, "this member is no longer the primary: its replica was removed (term {0})"),
        ("steps down: ", LogEvent.Protocol, "this member is no longer the primary: {3} (term {0})"),
    ];

    /// <summary>Returns the kind and the text for a core's event.</summary>
    public static (LogEvent Kind, string Text) Of(Severity level, string fact, long a, long b, long c)
    {
        if (level > Severity.Debug)
            foreach (var (begins, kind, sentence) in s_templates)
                if (fact.StartsWith(begins, StringComparison.Ordinal))
                    return (kind, string.Format(CultureInfo.InvariantCulture, sentence, a, b, c, TrimArgumentNames(fact[begins.Length..])));
        return (LogEvent.Protocol, WithNumbers(fact, a, b, c));
    }

    /// <summary>Appends the numbers of an event, except for trailing zeros.</summary>
    private static string WithNumbers(string fact, long a, long b, long c)
    {
        if (c != 0)
            return $"{fact} {a} {b} {c}";
        if (b != 0)
            return $"{fact} {a} {b}";
        return a != 0 ? $"{fact} {a}" : fact;
    }

    /// <summary>Removes the argument names that end an event, as in <c>two batches for one slot: who, view, slot</c>.</summary>
    private static string TrimArgumentNames(string rest)
    {
        int names = rest.EndsWith(": who, view, slot", StringComparison.Ordinal) ? rest.LastIndexOf(':') : rest.Length;
        return rest[..names];
    }

    public static void LogDamageChange(IEventLog eventLog, int before, in ReplicaStatus status)
    {
        if (status.Marked == 0)
            eventLog.Log(
                LogEvent.Mended,
                Severity.Info,
                $"no damaged entries remain (there were {before}): this member may become leader again"
            );
        else if (before == 0)
            eventLog.Log(
                LogEvent.Damage,
                Severity.Warning,
                $"damaged entries: {status.Marked}, the highest is entry {status.MarkedHighest}. Until a "
                    + "leader has repaired them, this member does not become leader, and votes only for members that have these entries"
            );
    }
}
