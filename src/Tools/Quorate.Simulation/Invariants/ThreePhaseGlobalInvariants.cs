using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives the invariant checker access to the states of operational sites.</summary>
internal interface IThreePhaseWitness
{
    /// <summary>Returns an operational participant that is uncertain (w) about the transaction, or none.</summary>
    ReplicaId Uncertain(TransactionId id);
}

/// <summary>Checks the global invariants that are specific to three-phase commit.</summary>
/// <param name="witness">The sites' states, or null if a timeout need not imply a crash, in which case 3P1 does not hold.</param>
internal sealed class ThreePhaseGlobalInvariants(IThreePhaseWitness? witness) : AtomicCommitInvariants
{
    public override void Recorded(ReplicaId by, in Payload record)
    {
        var r = ThreePhaseRecord.Decode(record.Span);
        var t = Of(r.Id);
        if (r.Closed)
            return;
        if (r.State == SiteState.Waiting)
            t.Prepared.Add(by);
        if (r.State is SiteState.Committable or SiteState.Committed)
            AllVoted(t, r.Id);
        if (r.State != SiteState.Committed || !t.Committed.Add(by))
            return;
        t.IsDecided = true;
        var uncertain = witness?.Uncertain(r.Id) ?? ReplicaId.None;
        Invariant.That(
            uncertain.IsNone,
            "NoCommitBesideUncertain",
            $"{by} commits {r.Id}, and {uncertain} does not know how the others voted"
        ); // 3P1
    }

    public override AtomicCommitInvariants Copy() => CopyTo(new ThreePhaseGlobalInvariants(witness));

    public override void OnSend(ReplicaId from, ProtocolMessage message)
    {
        if (message is Voted { Vote: Vote.Yes } v)
            Invariant.That(Of(v.Id).Prepared.Contains(from), "VoteDurable", $"{from} sent Yes for {v.Id} before the vote was durable");
        if (message is Decision { Commits: true } d)
            Invariant.That(
                Of(d.Id).Committed.Contains(from),
                "DecisionDurable",
                $"{from} announced the commit of {d.Id} before it was durable"
            );
    }
}
