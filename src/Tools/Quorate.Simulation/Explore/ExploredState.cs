namespace Quorate.Simulation.Explore;

/// <summary>An immutable global state: the members, the messages in flight, the decision history and the remaining step budget.</summary>
internal sealed class ExploredState
{
    public required ExploredNode[] Nodes { get; init; }
    public required InFlightMessage[] Net { get; init; }
    public required History History { get; init; }
    public required StepBudget Left { get; init; }

    /// <summary>
    /// The previous step: its member (0 if any step may follow), its kind, the number of older messages in flight, and its key for ordering
    /// commuting steps.
    /// </summary>
    public byte Last { get; init; }
    public StepKind LastKind { get; init; }
    public int Before { get; init; }
    public ulong LastKey { get; init; }

    /// <summary>The messages sent in the previous step.</summary>
    public InFlightMessage[] LastLeft { get; init; } = [];

    /// <summary>Adds every step that is possible in this state.</summary>
    public void AddActs(ExploredProtocol protocol, List<ExplorerAction> acts)
    {
        for (int i = 0; i < Net.Length; i++)
        {
            if (HasEarlierEquivalent(i))
                continue;
            acts.Add(new ExplorerAction(StepKind.Deliver, Net[i].To.Value, (short)i));
            if (Left[StepKind.Double] > 0)
                acts.Add(new ExplorerAction(StepKind.Double, Net[i].To.Value, (short)i));
        }
        foreach (var n in Nodes)
        {
            byte id = n.Id.Value;
            if (n.Pending.Length > 0)
                acts.Add(new ExplorerAction(StepKind.Sync, id, 0));
            if (n.Making is not null)
                acts.Add(new ExplorerAction(StepKind.Store, id, 0));
            else if (Left[StepKind.Snapshot] > 0 && n.Applied > (n.Snap?.Identity.Index ?? 0))
                acts.Add(new ExplorerAction(StepKind.Snapshot, id, 0));
            if (Left[StepKind.Crash] > 0)
                for (int survive = 0; survive <= n.Pending.Length; survive++)
                    acts.Add(new ExplorerAction(StepKind.Crash, id, (short)survive));
            protocol.AddActions(n, this, acts);
        }
    }

    /// <summary>
    /// Returns whether the step commutes with another member's previous step and has the lower key, so that the opposite order covers it.
    /// Keys depend only on the acting member, so neither step changes the other's. Every state is still reached at the same depth, by a
    /// path whose last step has a higher key. Steps that are checked against other members keep their order. So do two steps of the same
    /// limited kind, because the second may depend on the remaining budget.
    /// </summary>
    public bool ComesFirstElsewhere(ExplorerAction action, int newest, ulong key, NodeStep step) =>
        Last != 0
        && action.Member != Last
        && key < LastKey
        && !step.Visible
        && (action.Kind < StepKind.Propose || action.Kind != LastKind)
        && newest < Before;

    /// <summary>
    /// Returns whether the step sends to the previous step's member, or consumes a message that this member just resent. The resulting
    /// network may then depend on their order (<see cref="ExploredProtocol.SendsByReceiver"/>).
    /// </summary>
    public bool Meets(InFlightMessage? taken, NodeStep step) =>
        Array.Exists(step.Left, f => f.To.Value == Last) || (taken is not null && Array.Exists(LastLeft, f => f.Same(taken)));

    private bool HasEarlierEquivalent(int at)
    {
        for (int i = 0; i < at; i++)
            if (Net[i].Same(Net[at]) || Net[i].ComesWith(Net[at]))
                return true;
        return false;
    }
}
