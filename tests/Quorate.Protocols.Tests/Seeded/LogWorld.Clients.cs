namespace Quorate.Protocols.Tests.Seeded;

/// <summary>Who asks for what, and what an answer may say.</summary>
internal abstract partial class LogWorld<TNode>
{
    private readonly Dictionary<(ReplicaId, long), long> _reads = []; // by asker: what was decided when it asked
    private readonly HashSet<long> _promised = []; // commands that Standing offered to take
    private long _nextId;

    /// <summary>The newest decided position that anybody knows.</summary>
    protected abstract long DecidedLast { get; }

    public virtual bool Counts(ReadOnlySpan<byte> command) => true;

    private void ProposeSomething()
    {
        if (Healed)
            return;
        At(Now + Chance.Between(1, _shape.ProposeMicros * 2), ProposeSomething);
        int n = (int)Chance.Below(Nodes.Length);
        var node = Nodes[n];
        if (!node.Up)
            return;
        if (Chance.Chance(0.4))
        {
            var read = new Proposal(++_nextId, ProposalKind.Read);
            _reads[(node.Id, read.Id)] = DecidedLast;
            Propose(n, read);
            return;
        }
        for (int i = 0; i < Nodes.Length; i++)
            if (Nodes[i].Up && Nodes[i].Protocol.StatusAt(Local(Nodes[i])).MayPropose >= 100)
                Propose(i, [.. Enumerable.Range(0, (int)Chance.Between(1, 4)).Select(_ => Command())]);
    }

    private Proposal Command()
    {
        long id = ++_nextId;
        var bytes = new byte[8 + Chance.Below(20)];
        BitConverter.TryWriteBytes(bytes, id);
        return new Proposal(id, ProposalKind.Command, Payload.Of(bytes), Counts: Counts(bytes));
    }

    private void Propose(int n, params Proposal[] proposals)
    {
        var node = Nodes[n];
        if (!node.Up || _stalledUntil[n] > Now)
            return;
        int may = node.Protocol.StatusAt(Local(node)).MayPropose,
            bytes = proposals.Sum(p => p.Payload.Length);
        foreach (var p in proposals)
            if (p.Kind == ProposalKind.Command && bytes <= may)
                _promised.Add(p.Id);
        node.Propose(Local(node), proposals);
        After(n);
    }

    public void Answered(LogNode node, in OutboxAction answer)
    {
        if (answer.Answer == AnswerKind.ReadAt && _reads.Remove((node.Id, answer.Proposal), out long least))
            Invariant.That(answer.A >= least, "ReadFresh", $"{node.Id} reads at {answer.A}, {least} was decided before it asked");
        Invariant.That(!_promised.Contains(answer.Proposal), "OfferKept", "refused what Standing offered");
    }
}
