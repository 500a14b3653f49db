namespace Quorate.Protocols.AtomicCommit;

/// <summary>Checks the invariants of one member after every step.</summary>
internal static class ThreePhaseInvariants
{
    public static void CheckLocal(ThreePhaseState s)
    {
        int armed = 0,
            recorded = 0;
        foreach (var t in s.Sites.Values)
        {
            Invariant.That(t.State == SiteState.Asked == (t.Record == 0), "VoteRecorded", $"{t.Id} is {t.State}, its record is {t.Record}");
            bool waits = t.State is SiteState.Waiting or SiteState.Committable;
            Invariant.That(!waits || t.Deadline != Instant.Never, "NobodyWaitsForever", $"{t.Id} is {t.State} without a deadline");
            if (t.Deadline != Instant.Never)
                armed++;
            if (t.Record != 0)
                recorded++;
        }
        Invariant.That(armed == s.Timers.Count, "TimersMatch", $"{armed} deadlines, {s.Timers.Count} timers");
        Invariant.That(recorded == s.Records.Needed, "RecordsMatch", $"{recorded} transactions have a record, {s.Records.Needed} are kept");
    }
}
