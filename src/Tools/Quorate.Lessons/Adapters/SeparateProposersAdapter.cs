using Quorate.Lessons.Runs;
using Quorate.Protocols.Paxos;

namespace Quorate.Lessons.Adapters;

/// <summary>
/// Shows Paxos with the proposers p1 and p2 apart from the acceptors a1, a2 and a3. A core always counts its own promise and vote, so a
/// proposer's voters are itself and the acceptors. A majority of those four is then the proposer and two of the three acceptors.
/// </summary>
internal sealed class SeparateProposersAdapter(Cluster cluster, ScriptHeader header)
    : PaxosAdapter(cluster, header with { Members = Proposers + Acceptors }, Acceptors)
{
    /// <summary>With an even number, a proposer's own vote would let it succeed with only half of the acceptors.</summary>
    public const int Acceptors = 3;
    private const int Proposers = 2;

    public override void OnStored(PaxosNode node)
    {
        if (!IsProposer(node))
            base.OnStored(node);
    }

    protected override bool CountsVote(PaxosNode node, PaxosNode other) => node == other || !IsProposer(node) || !IsProposer(other);

    protected override string NameOf(PaxosNode node) => IsProposer(node) ? $"p{node.Id.Value}" : $"a{node.Id.Value - Proposers}";

    protected override bool CanPropose(PaxosNode node) => IsProposer(node);

    protected override ParticipantKind KindOf(PaxosNode node) => IsProposer(node) ? ParticipantKind.Proposer : ParticipantKind.Member;

    protected override (string, Tone, Field[]) Describe(PaxosNode node)
    {
        var (role, tone, fields) = base.Describe(node);
        if (!IsProposer(node))
            return (role, tone, Array.FindAll(fields, static field => field.Key != "wants"));
        var state = node.Core.State;
        Field[] own = [("ballot", TextOf(state.Ballot)), .. fields.Where(static field => field.Key is "wants" or "learned")];
        return (state.Phase == ProposerPhase.Idle ? "proposer" : role, tone, own);
    }

    protected override LogCell[] LogOf(PaxosNode node) =>
        IsProposer(node) && !(node.Up && node.Core.State.IsChosen) ? [] : base.LogOf(node);

    private static bool IsProposer(PaxosNode node) => node.Id.Value <= Proposers;
}
