using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Pbft;

/// <summary>The state at the previous invariant check, used to validate transitions.</summary>
internal sealed class PbftShadow
{
    internal View View;
    internal bool Active;
    internal long Low;
    internal long Decided;
    internal long Begin;
    internal SortedDictionary<long, (View View, Digest Digest)> Certificates = [];
    internal SortedDictionary<long, Digest> Orders = [];

    internal PbftShadow Copy()
    {
        var copy = (PbftShadow)MemberwiseClone();
        copy.Certificates = new(Certificates);
        copy.Orders = new(Orders);
        return copy;
    }
}

/// <summary>Checks the local invariants of pbft.md §13. See <c>PbftGlobalInvariants</c> for the global ones.</summary>
internal static class PbftInvariants
{
    public static void CheckLocal(PbftCore core, PbftShadow shadow)
    {
        var s = core.State;
        if (s.InactiveReason is not null)
            return;
        CheckSteps(s, shadow);
        CheckWindow(core, s);
        foreach (var slot in s.Slots)
            if (slot is not null)
                CheckSlot(s, slot, shadow);
        Remember(s, shadow);
    }

    private static void CheckSteps(PbftState s, PbftShadow shadow)
    {
        Invariant.That(s.View >= shadow.View, "ViewNeverDecreases", $"{shadow.View} then {s.View}"); // C99 §4.4
        Invariant.That(
            s.View != shadow.View || s.Active || !shadow.Active,
            "NoOrderingVotesInPendingView",
            $"view {s.View} was open and is not"
        );
        Invariant.That(
            s.Low >= shadow.Low && s.Log.BeginIndex >= shadow.Begin,
            "WindowNeverFalls",
            $"stable {shadow.Low} then {s.Low}, log begins behind {shadow.Begin} then {s.Log.BeginIndex}"
        );
        Invariant.That(s.Log.Last >= shadow.Decided, "DecidedForEver", $"decided up to {shadow.Decided} then {s.Log.Last}");
        Invariant.That(
            !s.Active || s.VoterIndex < 0 || s.Low < s.TurnEnds,
            "TurnsEndTogether",
            $"{s.Low} is stable in view {s.View}, whose turn ended at {s.TurnEnds}"
        ); // pbft.md §6.1 V5
        Invariant.That(s.Executed <= s.Log.Last, "DeliverIsContiguous", $"executed {s.Executed}, decided {s.Log.Last}");
    }

    private static void CheckWindow(PbftCore core, PbftState s)
    {
        var stable = s.Stable;
        Invariant.That(
            stable is null || stable.Membership.Digest == stable.State.Membership,
            "StableCheckpointHasCertificate",
            $"at {s.Low}"
        ); // C99 §4.3
        Invariant.That(
            s.Log.BeginIndex <= s.Low || s.Log.BeginIndex <= s.Snapshot.Index,
            "TruncatedOnlyBelowDurableStable",
            $"the log begins behind {s.Log.BeginIndex}, stable {s.Low}"
        ); // D7, §17 H5
        Invariant.That(
            s.Snapshot.IsNone || s.Offered is null || s.Offered.State.SnapshotSlot <= s.Snapshot.Index,
            "OffersWhatItHas",
            $"certified {s.Offered?.State.SnapshotSlot}, stored {s.Snapshot.Index}"
        );
        Invariant.That(s.Timeout <= core.Options.MaxTimeoutMicros, "TimeoutAtMostMax", $"{s.Timeout}"); // C99 §4.5.2
        Invariant.That(s.HeartbeatDeadline != Instant.Never, "TimerRuns", "no heartbeat is scheduled");
        Invariant.That(
            s.VoterIndex < 0 || s.Electorate.Quorum >= Byzantine.Weak(s.Electorate.Voters.Length),
            "QuorumsMeet",
            $"{s.Electorate.Quorum} of {s.Electorate.Voters.Length}"
        );
        Invariant.That(
            2 * s.Electorate.Quorum - s.Electorate.Voters.Length > Byzantine.Faults(s.Electorate.Voters.Length)
                || s.Electorate.Voters.Length == 0,
            "QuorumsMeet",
            $"{s.Electorate.Quorum} of {s.Electorate.Voters.Length}"
        ); // pbft.md §1
        long held = 0;
        foreach (var slot in s.Slots)
            held += slot?.HeldBytes ?? 0;
        Invariant.That(
            held <= core.Options.MaxUndecidedBytes * (2 + s.Electorate.Voters.Length) + 2L * core.Options.MaxEnvelopeBytes,
            "MemoryBounded",
            $"{held} bytes of batches"
        ); // B12
        Invariant.That(
            s.Queues.Bytes <= core.Options.MaxWaitingBytes + core.Options.MaxEnvelopeBytes,
            "MemoryBounded",
            $"{s.Queues.Bytes} bytes of envelopes"
        );
    }

    private static void CheckSlot(PbftState s, PbftSlot slot, PbftShadow shadow)
    {
        long n = slot.Number;
        Invariant.That(n > s.Low && n <= s.Low + s.Slots.Length, "SlotsInsideWindow", $"slot {n}, stable {s.Low}");
        if (shadow.Certificates.TryGetValue(n, out var had))
            Invariant.That(
                slot.Certificate is { } c && (c.View > had.View || (c.View == had.View && c.Digest == had.Digest)),
                "PKeepsHighestViewPerSlot",
                $"slot {n}: view {had.View} then {slot.Certificate?.View}"
            ); // pbft.md §6.2
        if (n <= s.Log.Last)
            return;
        if (slot.Order is { } order)
        {
            Invariant.That(
                order.Statement.View == s.View && order.By == s.Primary,
                "OnePrePreparePerViewAndSlot",
                $"slot {n}: an order of view {order.Statement.View} in {s.View}"
            ); // C99 §4.2
            if (shadow.View == s.View && shadow.Orders.TryGetValue(n, out var first))
                Invariant.That(
                    first == order.Statement.Digest,
                    "OnePrePreparePerViewAndSlot",
                    $"slot {n} of view {s.View}: {first} then {order.Statement.Digest}"
                );
            Invariant.That(
                slot.Batch is null || slot.Batch.Digest == order.Statement.Digest,
                "PreparedMeansQuorumPlusBody",
                $"slot {n} holds another batch than was ordered"
            );
        }
        Invariant.That(
            !slot.Voted || (slot.Order is not null && slot.Batch is not null && s.Active),
            "NoOrderingVotesInPendingView",
            $"slot {n}, view {s.View}"
        );
        if (slot.Prepared)
            Invariant.That(
                slot.Certificate is { } held && held.View == s.View && held.IsValid(s.Electorate) && slot.Batch is not null,
                "PreparedMeansQuorumPlusBody",
                $"slot {n}, view {s.View}"
            ); // C99 §4.2
        int primary = s.Electorate.IndexOf(s.Primary);
        Invariant.That(
            primary < 0 || slot.Prepares.Length == 0 || slot.Prepares[primary] is null,
            "PrimaryNeverPrepares",
            $"slot {n}, view {s.View}"
        ); // pbft.md §14.5
    }

    private static void Remember(PbftState s, PbftShadow shadow)
    {
        (shadow.View, shadow.Active, shadow.Low, shadow.Decided, shadow.Begin) = (s.View, s.Active, s.Low, s.Log.Last, s.Log.BeginIndex);
        shadow.Certificates.Clear();
        shadow.Orders.Clear();
        foreach (var slot in s.Slots)
        {
            if (slot?.Certificate is { } c)
                shadow.Certificates[slot.Number] = (c.View, c.Digest);
            if (slot?.Order is { } o)
                shadow.Orders[slot.Number] = o.Statement.Digest;
        }
    }
}
