using Quorate.Protocols.AtomicCommit;
using Quorate.Protocols.Tests.Paxos;

namespace Quorate.Protocols.Tests.AtomicCommit;

/// <summary>Cores of atomic commit on a table, each with a resource that answers when a test lets things settle.</summary>
internal sealed class CommitBench
{
    private readonly Queue<(byte Node, ResourceMessage Word)> _asked = new();
    private readonly SortedSet<(byte, TransactionId)> _work = [],
        _prepared = [];

    public CommitBench(int members, Func<IProtocolCore> make)
    {
        Bench = new CoreBench(members, make, new CommitCodec())
        {
            Asked = (node, verb) =>
            {
                if (verb.Kind == OutboxActionKind.Ask)
                    _asked.Enqueue((node, ResourceMessage.Decode(verb.Result.Span)));
            },
        };
        Bench.StartAll();
    }

    public CoreBench Bench { get; }

    /// <summary>How a member's resource votes; Yes where nothing is said.</summary>
    public Dictionary<int, ResourceReply> Votes { get; } = [];

    /// <summary>What became of the transaction at each member: "committed", "undone", or nothing yet.</summary>
    public SortedDictionary<int, string> Ended { get; } = [];

    /// <summary>A client has worked at these members and asks the first for the commit.</summary>
    public TransactionId Ask(params int[] members)
    {
        var id = new TransactionId(new ReplicaId((byte)members[0]), 1, 1);
        foreach (int m in members)
            _work.Add(((byte)m, id));
        var request = new CommitRequest(id, [.. members.Select(m => new ReplicaId((byte)m))]);
        Bench.Propose(members[0], new Proposal(7, ProposalKind.Command, request.Encode()));
        return id;
    }

    public bool IsPrepared(int node, TransactionId id) => _prepared.Contains(((byte)node, id));

    /// <summary>
    /// Messages between these members (all, when none is named) arrive, disks sync and resources answer, until nothing moves.
    /// </summary>
    public void Settle(params int[] among)
    {
        do Bench.Settle(among);
        while (AnswerOne());
    }

    /// <summary>Time passes, and everybody among them settles.</summary>
    public void Pass(long micros, params int[] among)
    {
        Bench.NowMicros += micros;
        for (int i = 1; i <= Bench.Count; i++)
            if (among.Length == 0 || among.Contains(i))
                Bench.Wake(i);
        Settle(among);
    }

    /// <summary>Its work that was not voted on is lost; what is prepared is told at once.</summary>
    public void Restart(int node)
    {
        Bench.Start(node);
        foreach (var (at, id) in _prepared.ToArray())
            if (at == node)
                Bench.Tell(node, ResourceMessage.Of(ResourceReply.Holds, id));
    }

    public void Crash(int node)
    {
        Bench.Crash(node);
        _work.RemoveWhere(w => w.Item1 == node && !_prepared.Contains(w));
        for (int i = _asked.Count; i > 0; i--)
            if (_asked.Dequeue() is var asked && asked.Node != node)
                _asked.Enqueue(asked);
    }

    private bool AnswerOne()
    {
        if (!_asked.TryDequeue(out var asked))
            return false;
        var (node, word) = asked;
        bool held = _work.Contains((node, word.Id));
        var says = word.Command switch
        {
            ResourceCommand.Prepare => held ? Votes.GetValueOrDefault(node, ResourceReply.Yes) : ResourceReply.NothingHere,
            ResourceCommand.Commit => ResourceReply.Done,
            _ => held ? ResourceReply.Undone : ResourceReply.NothingHere,
        };
        if (says == ResourceReply.Yes)
            _prepared.Add((node, word.Id));
        else if (held)
        {
            _work.Remove((node, word.Id));
            _prepared.Remove((node, word.Id));
            if (says != ResourceReply.ReadOnly)
                Ended[node] = says == ResourceReply.Done ? "committed" : "undone";
        }
        Bench.Tell(node, ResourceMessage.Of(says, word.Id));
        return true;
    }
}
