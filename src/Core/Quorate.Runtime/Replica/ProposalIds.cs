namespace Quorate.Runtime.Replica;

/// <summary>
/// Encodes in a proposal's id who receives the core's answer. Zero is for commands, which are answered when they are applied. Negative ids
/// belong to the replica's state, and positive ids to operators.
/// </summary>
internal static class ProposalIds
{
    /// <summary>The id of every command.</summary>
    public const long Command = 0;

    /// <summary>Returns the id of the state's nth proposal, counting from 1.</summary>
    public static long OfState(long count) => -count;

    public static bool IsOfState(long id) => id < Command;

    public static bool IsOfOperator(long id) => id > Command;

    /// <summary>Passes an answer of the core to the owner of its proposal.</summary>
    public static void RouteAnswer(in OutboxAction v, IReplicaState state, OperatorRequests operators)
    {
        // A refusal would leave the pending changes of a transaction that is in no log.
        Invariant.That(v.Proposal != Command, "PreparedNeverRefused", $"a prepared command was answered {v.Answer}: {v.Text}");
        if (IsOfState(v.Proposal))
            state.OnAnswer(v.Proposal, v.Answer, v.A, v.Result);
        else if (IsOfOperator(v.Proposal))
            operators.Answer(v.Proposal, v.Answer, v.Text);
    }
}
