namespace Quorate.Protocols.AtomicCommit;

/// <summary>Checks the invariants of one member after every step.</summary>
internal static class TwoPhaseInvariants
{
    public static void CheckLocal(TwoPhaseState s)
    {
        int armed = 0,
            recorded = 0;
        foreach (var t in s.Coordinated.Values)
        {
            bool decided = t.Phase != CoordinatorPhase.Collecting;
            Invariant.That(decided == (t.Record != 0), "DecisionRecorded", $"{t.Id} is {t.Phase}, its record is {t.Record}");
            Invariant.That(t.Participants.Length > 0, "DecisionRecorded", $"{t.Id} is {t.Phase} without participants");
            Invariant.That(
                t.Phase == CoordinatorPhase.Deciding || t.Deadline != Instant.Never,
                "NobodyWaitsForever",
                $"{t.Id} is {t.Phase} without a deadline"
            );
            if (t.Deadline != Instant.Never)
                armed++;
            if (t.Record != 0)
                recorded++;
        }
        foreach (var t in s.Joined.Values)
        {
            bool promised = t.Phase is ParticipantPhase.Prepared or ParticipantPhase.Committed;
            // TX1: a transaction in doubt survives a crash
            Invariant.That(!promised || t.Record != 0, "VoteRecorded", $"{t.Id} is {t.Phase} without a record");
            Invariant.That(
                t.Phase != ParticipantPhase.Prepared || t.Deadline != Instant.Never,
                "NobodyWaitsForever",
                $"{t.Id} is in doubt without a scheduled inquiry"
            );
            if (t.Deadline != Instant.Never)
                armed++;
            if (t.Record != 0)
                recorded++;
        }
        Invariant.That(armed == s.Timers.Count, "TimersMatch", $"{armed} deadlines, {s.Timers.Count} timers");
        Invariant.That(recorded == s.Records.Needed, "RecordsMatch", $"{recorded} transactions have a record, {s.Records.Needed} are kept");
    }
}
