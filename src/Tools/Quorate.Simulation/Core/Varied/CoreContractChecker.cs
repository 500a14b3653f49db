namespace Quorate.Simulation.Core;

/// <summary>Checks what one incarnation of a core promises to its host about deliveries, reads, proposals and copies.</summary>
internal sealed class CoreContractChecker(CoreWorld world, CoreNode node, int copyEvery)
{
    private readonly Dictionary<long, long> _reads = []; // by proposal: the highest index that was delivered when the read was proposed
    private long _delivered = node.Applied;
    private int _turns;

    public void OnReadProposed(long proposal) => _reads[proposal] = world.HighestDelivered;

    /// <summary>Checks the actions that one step of the core requested.</summary>
    public void OnStep(Outbox outbox)
    {
        foreach (ref readonly var action in outbox.Actions)
        {
            if (action.Kind == OutboxActionKind.Deliver)
                OnDeliver(action.First, action.Last);
            else if (action.Kind == OutboxActionKind.Install)
                _delivered = action.Body.Snapshot.Index;
            else if (action.Kind == OutboxActionKind.Answer)
                OnAnswer(action);
        }
        long commit = node.Status.Commit;
        bool lostItsBase = node.Log.Map.BeginIndex > _delivered;
        Invariant.That(commit == _delivered || lostItsBase, "DeliverInOrder", $"{node.Self} committed {commit} but delivered {_delivered}");
    }

    /// <summary>Returns the core to use in the next turn: the same one or, periodically, a copy that must have the same state.</summary>
    public IProtocolCore ReplaceWithCopy(IProtocolCore core, Ticket durable)
    {
#if MUTANTS
        if (Mutants.Planted != Mutant.None)
            return core; // some planted bugs keep state that is not copied
#endif
        if (++_turns % copyEvery != 0)
            return core;
        var copy = core.Fork();
        Invariant.That(Hash(copy, durable) == Hash(core, durable), "CopyIsEqual", $"the copy of {node.Self} has a different state");
        return copy;
    }

    private ulong Hash(IProtocolCore core, Ticket durable)
    {
        var fingerprint = new Fingerprint();
        core.AddTo(ref fingerprint, node.Now, durable);
        return fingerprint.Value;
    }

    private void OnDeliver(long first, long last)
    {
        Invariant.That(
            first == _delivered + 1 && last >= first,
            "DeliverInOrder",
            $"{node.Self} delivers {first} to {last} after {_delivered}"
        );
        _delivered = last;
        world.HighestDelivered = Math.Max(world.HighestDelivered, last);
    }

    // A core answers a command only to refuse it, and the node proposes only commands that fit the announced capacity.
    private void OnAnswer(in OutboxAction answer)
    {
        Invariant.That(
            ProposalTag.Of(answer.Proposal).Kind != RequestKind.Command,
            "OfferKept",
            $"{node.Self} answers {answer.Answer} to a command that fit its announced capacity"
        );
        if (_reads.Remove(answer.Proposal, out long delivered) && answer.Answer == AnswerKind.ReadAt)
            Invariant.That(answer.A >= delivered, "ReadFresh", $"{node.Self} reads at {answer.A}, but {delivered} was already delivered");
    }
}
