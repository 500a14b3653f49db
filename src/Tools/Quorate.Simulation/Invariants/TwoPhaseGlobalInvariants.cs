using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Invariants;

/// <summary>Checks that two-phase commit sends no message before the state that it reports is durable.</summary>
internal sealed class TwoPhaseGlobalInvariants : AtomicCommitInvariants
{
    public override void Recorded(ReplicaId by, in Payload record)
    {
        var r = TwoPhaseRecord.Decode(record.Span);
        var t = Of(r.Id);
        switch (r.Kind)
        {
            case RecordKind.Prepared:
                t.Prepared.Add(by);
                break;
            case RecordKind.Committed:
                t.Committed.Add(by);
                break;
            case RecordKind.Decided:
                t.IsDecided = true;
                AllVoted(t, r.Id);
                break;
        }
    }

    public override void OnSend(ReplicaId from, ProtocolMessage message)
    {
        switch (message)
        {
            case Voted { Vote: Vote.Yes } m:
                Invariant.That(Of(m.Id).Prepared.Contains(from), "VoteDurable", $"{from} sent Yes for {m.Id} before the vote was durable");
                break;
            case Decision { Commits: true } m:
                Invariant.That(Of(m.Id).IsDecided, "DecisionDurable", $"{from} announced the commit of {m.Id} before it was durable");
                break;
            case Acknowledged m when Of(m.Id) is var t:
                bool holds = t.Committed.Contains(from) || t.Outcomes.ContainsKey(from);
                Invariant.That(holds, "CommitDurable", $"{from} acknowledges {m.Id}, and a crash would leave it in doubt");
                break;
        }
    }

    public override AtomicCommitInvariants Copy() => CopyTo(new TwoPhaseGlobalInvariants());
}
