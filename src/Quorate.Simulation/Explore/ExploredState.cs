namespace Quorate.Simulation.Explore;

/// <summary>An immutable global state: the members, the messages in flight, the decision history and the remaining step budget.</summary>
internal sealed class ExploredState
{
    public required ExploredNode[] Nodes { get; init; }
    public required InFlightMessage[] Net { get; init; }
    public required History History { get; init; }
    public required StepBudget Left { get; init; }

    /// <summary>The member whose step was the last one; 0 where the next step may be anybody's. What of the net was on its way before that step, and the step's place among those that commute with it.</summary>
    public byte Last { get; init; }
    public StepKind LastKind { get; init; }
    public int Before { get; init; }
    public ulong LastKey { get; init; }

    /// <summary>What left its member in the last step.</summary>
    public InFlightMessage[] LastLeft { get; init; } = [];

    /// <summary>Every step that is possible here.</summary>
    public void AddActs(ExploredProtocol protocol, List<ExplorerAction> acts)
    {
        for (int i = 0; i < Net.Length; i++)
        {
            if (StandsBefore(i)) continue;
            acts.Add(new ExplorerAction(StepKind.Deliver, Net[i].To.Value, (short)i));
            if (Left[StepKind.Double] > 0) acts.Add(new ExplorerAction(StepKind.Double, Net[i].To.Value, (short)i));
        }
        foreach (var n in Nodes)
        {
            byte id = n.Id.Value;
            if (n.Pending.Length > 0) acts.Add(new ExplorerAction(StepKind.Sync, id, 0));
            if (n.Making is not null) acts.Add(new ExplorerAction(StepKind.Store, id, 0));
            else if (Left[StepKind.Snapshot] > 0 && n.Applied > (n.Snap?.Identity.Index ?? 0))
                acts.Add(new ExplorerAction(StepKind.Snapshot, id, 0));
            if (Left[StepKind.Crash] > 0)
                for (int survive = 0; survive <= n.Pending.Length; survive++)
                    acts.Add(new ExplorerAction(StepKind.Crash, id, (short)survive));
            protocol.AddActions(n, this, acts);
        }
    }

    /// <summary>
    /// The step was possible before the last one, which was another member's, so both orders lead to one state: the one whose keys descend is left out. Either key is of the acting member alone, so neither step changes the other's.
    /// (Every state is reached all the same, in as few steps: where a step is left out, a path of the same length leads to the same state by a last step of a higher key, and there are only so many.)
    /// What is judged with an eye on the others keeps its place, and so do two of one bounded kind: what the second is may depend on how many there were.
    /// </summary>
    public bool ComesFirstElsewhere(ExplorerAction action, int newest, ulong key, NodeStep step) =>
        Last != 0 && action.Member != Last && key < LastKey && !step.Visible && (action.Kind < StepKind.Propose || action.Kind != LastKind) && newest < Before;

    /// <summary>The step sends something to the last one's member, or takes what that one has just said again: what is on its way afterwards may hang on their order (<see cref="ExploredProtocol.SendsByReceiver"/>).</summary>
    public bool Meets(InFlightMessage? taken, NodeStep step) => Array.Exists(step.Left, f => f.To.Value == Last) || (taken is not null && Array.Exists(LastLeft, f => f.Same(taken)));

    private bool StandsBefore(int at)
    {
        for (int i = 0; i < at; i++)
            if (Net[i].Same(Net[at]) || Net[i].ComesWith(Net[at])) return true;
        return false;
    }
}
