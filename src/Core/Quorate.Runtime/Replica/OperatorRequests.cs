namespace Quorate.Runtime.Replica;

/// <summary>Numbers the requests of operators to the core, such as a configuration change, and routes each answer to its caller.</summary>
internal sealed class OperatorRequests
{
    private readonly Dictionary<long, Action<AnswerKind, string?>> _unanswered = [];
    private long _lastId;

    /// <summary>Gets the proposals that wait for the next turn. The host takes and clears them.</summary>
    public List<Proposal> Proposals { get; } = [];

    /// <summary>Registers the callback of a new request, and returns the request's id.</summary>
    private long Register(Action<AnswerKind, string?> answer)
    {
        _unanswered.Add(++_lastId, answer);
        return _lastId;
    }

    public void Propose(ProposalKind kind, ClusterConfiguration? configuration, ReplicaId target, Action<AnswerKind, string?> answer) =>
        Proposals.Add(new Proposal(Register(answer), kind, default, configuration, target));

    /// <summary>Passes the request to the core, or refuses it if the core has not started and would never answer.</summary>
    public void AcceptLoss(Instant now, CoreDriver driver, long[] indexes, Action<AnswerKind, string?> answer)
    {
        driver.Now = now;
        if (driver.PendingStart is not { } recovered)
            driver.Notify(new AcceptLoss(Register(answer), indexes));
        else if (recovered.Mark.Count == 0)
            answer(AnswerKind.Refused, "nothing is damaged at this member");
        else
            answer(AnswerKind.Refused, "this member is still verifying its data directory; start the other members, and try again");
    }

    public void Answer(long id, AnswerKind kind, string? text)
    {
        if (_unanswered.Remove(id, out var answer))
            answer(kind, text);
    }
}
