namespace Quorate.Protocols.Totem;

/// <summary>The state at the previous invariant check, used to validate transitions.</summary>
internal sealed class RingShadow
{
    internal ulong Number;
    internal RingId Settled;
    internal long Delivered;
    internal long Discarded;

    internal RingShadow Copy() => (RingShadow)MemberwiseClone();
}

/// <summary>Checks the ring's local invariants (totem.md §13). See <c>RingGlobalInvariants</c> for the global ones.</summary>
internal static class RingInvariants
{
    public static void CheckLocal(TotemRing ring, RingShadow shadow)
    {
        var s = ring.State;
        Invariant.That(s.Promise.Term >= shadow.Number, "RingSeqGrows", $"{s.Self} entered ring {shadow.Number}, then {s.Promise.Term}"); // T95 §5; race 6
        Invariant.That(!s.Failed.Has(s.Self), "MeNeverInMyFailSet", $"{s.Self} is in its own fail set"); // G2.4
        Invariant.That(
            (s.Forming is not null) == s.Phase is RingPhase.Commit or RingPhase.Recovery,
            "OneRingForms",
            $"{s.Self} is in {s.Phase}"
        );
        Invariant.That(
            s.Settled.Id == shadow.Settled || s.Phase != RingPhase.Recovery,
            "OldRingSavedOnce",
            $"{shadow.Settled} became {s.Settled.Id} in {s.Phase}"
        ); // race 5
        CheckOrder(s, s.Settled);
        if (s.Forming is { } forming)
        {
            CheckOrder(s, forming);
            for (long seq = forming.Discarded + 1; s.Phase == RingPhase.Recovery && seq <= forming.High; seq++)
                Invariant.That(
                    forming[seq] is not { Content: not RingContent.Old } m || m.Origin != s.Self,
                    "NoApplicationMessageInRecovery",
                    $"{s.Self} orders {seq} of {forming.Id}"
                ); // R5
        }
        if (s.Settled.Id == shadow.Settled)
            Invariant.That(
                s.Settled.Delivered >= shadow.Delivered && s.Settled.Discarded >= shadow.Discarded,
                "DeliveredContiguous",
                $"{s.Self}: the delivered position in ring {s.Settled.Id} went from {shadow.Delivered} to {s.Settled.Delivered}"
            );
        shadow.Number = s.Promise.Term;
        shadow.Settled = s.Settled.Id;
        shadow.Delivered = s.Settled.Delivered;
        shadow.Discarded = s.Settled.Discarded;
    }

    private static void CheckOrder(RingState s, RingOrder ring)
    {
        Invariant.That(
            ring.Delivered <= ring.Aru && ring.Aru <= ring.High,
            "DeliveredContiguous",
            $"{s.Self} on {ring.Id}: delivered {ring.Delivered}, has all up to {ring.Aru}, highest {ring.High}"
        ); // T11
        Invariant.That(
            ring.Discarded <= ring.Stable && ring.Discarded <= ring.Delivered,
            "DiscardOnlyBelowTwoVisitAru",
            $"{s.Self} on {ring.Id}: discarded {ring.Discarded}, stable {ring.Stable}"
        ); // T13
        if (ring.Passed is not { } token)
            return;
        var t = token.Fields;
        Invariant.That(!ring.Holding, "OneTokenHeld", $"{s.Self} has the token of {ring.Id} and sent it on");
        Invariant.That(
            t.Aru <= t.Seq && (!t.AruHolder.IsNone || t.Aru == t.Seq),
            "AruSane",
            $"{s.Self} sent aru {t.Aru} of {t.Seq}, held down by {t.AruHolder}"
        ); // T6
        Invariant.That(t.AruHolder != s.Self || t.Aru < t.Seq, "AruSane", $"{s.Self} holds aru down at {t.Aru} of {t.Seq}");
        Invariant.That(
            t.Sent >= 0 && t.Waiting >= 0,
            "FccNonNegative",
            $"{s.Self} sent a token with {t.Sent} messages and {t.Waiting} waiting"
        ); // race 11
    }
}
