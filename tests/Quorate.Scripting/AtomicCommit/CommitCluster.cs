using Quorate.Protocols.AtomicCommit;

namespace Quorate.Scripting;

/// <summary>
/// Runs atomic commit on a <see cref="ManualCluster"/>. Each member has a resource that responds during <see cref="Settle"/>.
/// </summary>
internal sealed class CommitCluster
{
    private readonly Queue<(byte Node, ResourceMessage Request)> _asked = new();
    private readonly SortedSet<(byte, TransactionId)> _work = [],
        _prepared = [];

    public CommitCluster(int members, Func<IProtocolCore> make)
    {
        Cores = new ManualCluster(members, make, new CommitCodec())
        {
            Asked = (node, action) =>
            {
                if (action.Kind == OutboxActionKind.Ask)
                    _asked.Enqueue((node, ResourceMessage.Decode(action.Result.Span)));
            },
        };
        Cores.StartAll();
    }

    public ManualCluster Cores { get; }

    /// <summary>The vote of each member's resource. The default is Yes.</summary>
    public Dictionary<int, ResourceReply> Votes { get; } = [];

    /// <summary>The outcome at each member that has one: "committed" or "undone".</summary>
    public SortedDictionary<int, string> Ended { get; } = [];

    /// <summary>Starts a transaction that has work at these members, and asks the first one to commit it.</summary>
    public TransactionId Ask(params int[] members)
    {
        var id = new TransactionId(new ReplicaId((byte)members[0]), 1, 1);
        foreach (int m in members)
            _work.Add(((byte)m, id));
        var request = new CommitRequest(id, [.. members.Select(m => new ReplicaId((byte)m))]);
        Cores.Propose(members[0], new Proposal(7, ProposalKind.Command, request.Encode()));
        return id;
    }

    public bool IsPrepared(int node, TransactionId id) => _prepared.Contains(((byte)node, id));

    /// <summary>Delivers messages, completes writes and runs the resources until these members are idle. No members means all.</summary>
    public void Settle(params int[] among)
    {
        do Cores.Settle(among);
        while (AnswerOne());
    }

    /// <summary>Advances the time, and then wakes and settles these members.</summary>
    public void Pass(long micros, params int[] among)
    {
        Cores.NowMicros += micros;
        for (int i = 1; i <= Cores.Count; i++)
            if (among.Length == 0 || among.Contains(i))
                Cores.Wake(i);
        Settle(among);
    }

    /// <summary>Restarts a member and reports its prepared transactions. Work that it had not voted on is lost.</summary>
    public void Restart(int node)
    {
        Cores.Start(node);
        foreach (var (at, id) in _prepared.ToArray())
            if (at == node)
                Cores.Notify(node, ResourceMessage.Of(ResourceReply.Holds, id));
    }

    public void Crash(int node)
    {
        Cores.Crash(node);
        _work.RemoveWhere(work => work.Item1 == node && !_prepared.Contains(work));
        for (int i = _asked.Count; i > 0; i--)
            if (_asked.Dequeue() is var asked && asked.Node != node)
                _asked.Enqueue(asked);
    }

    private bool AnswerOne()
    {
        if (!_asked.TryDequeue(out var asked))
            return false;
        var (node, request) = asked;
        bool held = _work.Contains((node, request.Id));
        var reply = request.Command switch
        {
            ResourceCommand.Prepare => held ? Votes.GetValueOrDefault(node, ResourceReply.Yes) : ResourceReply.NothingHere,
            ResourceCommand.Commit => ResourceReply.Done,
            _ => held ? ResourceReply.Undone : ResourceReply.NothingHere,
        };
        if (reply == ResourceReply.Yes)
            _prepared.Add((node, request.Id));
        else if (held)
        {
            _work.Remove((node, request.Id));
            _prepared.Remove((node, request.Id));
            if (reply != ResourceReply.ReadOnly)
                Ended[node] = reply == ResourceReply.Done ? "committed" : "undone";
        }
        Cores.Notify(node, ResourceMessage.Of(reply, request.Id));
        return true;
    }
}
