using System.Globalization;

namespace Quorate.Runtime.Replica;

/// <summary>Turns the events of protocol cores into sentences for operators, who do not know the protocol.</summary>
internal static class CoreLogMessages
{
    /// <summary>Returns the kind and the text for a core's note.</summary>
    public static (LogEvent Kind, string Text) Of(in OutboxAction note)
    {
        if (note.Event is not { } reported)
            return (LogEvent.Protocol, WithNumbers(note.Fact, note.A, note.B, note.C));
        var (kind, sentence) = TemplateOf(reported);
        return (kind, string.Format(CultureInfo.InvariantCulture, sentence, note.A, note.B, note.C, note.Text));
    }

#pragma warning disable CS8524 // Without a default case, the compiler reports an event that has no sentence.
    /// <summary>{0} to {2} are the event's numbers, and {3} is its detail.</summary>
    private static (LogEvent Kind, string Sentence) TemplateOf(CoreEvent reported) =>
        reported switch
        {
            CoreEvent.EntryRepaired => (LogEvent.Mended, "damaged entry repaired by the leader: entry {0} of term {1}"),
            CoreEvent.EntryDiscarded => (
                LogEvent.Mended,
                "damaged entry {0} of term {1} is discarded: a majority of the voters never had it, so it was never acknowledged to a client"
            ),
            CoreEvent.EntryLossAccepted => (LogEvent.Mended, "damaged entry {0} of term {1} is lost: an operator accepted the loss"),
            CoreEvent.LaterEntriesDiscarded => (
                LogEvent.Mended,
                "the undamaged entries {0} to {1} are discarded too, because they follow a discarded entry"
            ),
            CoreEvent.DamageResolved => (LogEvent.Mended, "no damaged entries remain: the log ends at entry {0} of term {1}"),
            CoreEvent.TailLossAccepted => (LogEvent.Mended, "all entries from {0} to {1} are lost: an operator accepted the loss"),
            CoreEvent.HoleClosed => (LogEvent.Protocol, "no value was decided at positions {0} to {1}: they remain empty"),
            CoreEvent.BecameVoter => (LogEvent.Configuration, "this member is a voter as of membership change {0}"),
            CoreEvent.BecameLearner => (
                LogEvent.Configuration,
                "this member joins with membership change {0}, and catches up before it votes"
            ),
            CoreEvent.NotParticipating => (LogEvent.Removed, "this member is not participating: {3}"),
            CoreEvent.ChangeRetried => (LogEvent.Configuration, "a membership change did not complete and will be retried"),
            CoreEvent.GroupLost => (
                LogEvent.GroupLost,
                "group lost: {0} of {1} voters came back without their records, and the remaining voters are not a majority. To start over, "
                    + "stop all members, remove their data directories, and start them again"
            ),
            CoreEvent.ProtocolViolated => (LogEvent.MemberRefused, "member {0} violated the protocol: {3} (view {1}, slot {2})"),
            CoreEvent.StateUnusable => (LogEvent.Damage, "the state of this member is not usable from slot {0} on: {3}"),
            CoreEvent.SnapshotPartRejected => (
                LogEvent.SnapshotFailed,
                "part {1} of the snapshot at slot {0} does not match the certified digest and is requested again"
            ),
            CoreEvent.DeliveredEntriesLost => (
                LogEvent.Damage,
                "the entries {0} to {1} are lost: a primary failed before they were replicated"
            ),
            CoreEvent.BackupLagging => (
                LogEvent.Configuration,
                "member {0} is lagging (it has {1} of {2} entries): writes will not wait for it"
            ),
            CoreEvent.TookOver => (LogEvent.Protocol, "this member takes over as primary, in term {0}, after entry {1}"),
            CoreEvent.PrimaryWithoutState => (
                LogEvent.Damage,
                "this member was chosen as primary but has lost its data: another member must take over"
            ),
            CoreEvent.ViewChanged => (LogEvent.Protocol, "this member is no longer the primary: the view has changed (term {0})"),
            CoreEvent.ReplicaRemoved => (LogEvent.Protocol, "this member is no longer the primary: its replica was removed (term {0})"),
        };
#pragma warning restore CS8524

    /// <summary>Appends the numbers of an event, except for trailing zeros.</summary>
    private static string WithNumbers(string fact, long a, long b, long c)
    {
        if (c != 0)
            return $"{fact} {a} {b} {c}";
        if (b != 0)
            return $"{fact} {a} {b}";
        return a != 0 ? $"{fact} {a}" : fact;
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
