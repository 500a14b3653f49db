namespace Quorate.Runtime.Replica;

/// <summary>Numbers the requests of operators to the core, such as a configuration change, and routes each answer to its caller.</summary>
internal sealed class OperatorRequests
{
    private readonly Dictionary<long, Action<AnswerKind, string?>> _unanswered = [];
    private long _lastId;

    /// <summary>Gets the proposals that wait for the next turn. The host takes and clears them.</summary>
    public List<Proposal> Proposals { get; } = [];

    /// <summary>Registers the callback of a new request, and returns the request's id.</summary>
    public long Register(Action<AnswerKind, string?> answer)
    {
        _unanswered.Add(++_lastId, answer);
        return _lastId;
    }

    public void Propose(ProposalKind kind, ClusterConfiguration? configuration, ReplicaId target, Action<AnswerKind, string?> answer) =>
        Proposals.Add(new Proposal(Register(answer), kind, default, configuration, target));

    public void Answer(long id, AnswerKind kind, string? text)
    {
        if (_unanswered.Remove(id, out var answer))
            answer(kind, text);
    }
}
