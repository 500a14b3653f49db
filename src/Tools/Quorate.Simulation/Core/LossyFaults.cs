using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Core;

/// <summary>The faults of every simulation whose members are connected by a <see cref="LossyNetwork"/>.</summary>
internal abstract class LossyFaults<TNode>(
    FaultPlan plan,
    Schedule schedule,
    Trace trace,
    LossyNetwork network,
    List<TNode> nodes,
    ulong seed
) : FaultSchedule<TNode>(plan, schedule, trace, nodes, seed)
    where TNode : PacketNode
{
    protected LossyNetwork Network => network;
    public override int Endpoints => Machines.Count;
    public override int FirstEndpoint => 1;

    /// <summary>Whether the running nodes are notified of their links at healing.</summary>
    protected virtual bool AnnouncesHealedLinks => true;

    protected override void ArrangeMore()
    {
        network.Struck = Count;
        network.IncarnationOf = number => Machines[number - 1].Incarnation;
    }

    protected override void RepairNetwork()
    {
        network.Heal();
        network.Loss = network.Double = 0;
        network.LateMicros = Math.Min(network.LateMicros, 20_000); // slow links must not prevent progress
        // Running nodes learn of each other here. A node that starts now is announced at its start.
        foreach (var node in Machines)
            if (node.Alive && AnnouncesHealedLinks)
                node.NotifyLinks(Machines);
    }

    protected override void Quiesce() => network.Late = 0;

    protected override void Started(TNode node)
    {
        node.Note(Severity.Info, $"starts: run {node.Run}, log {node.Log.Map.BeginIndex}..{node.Log.Map.Last}");
        node.NotifyLinks(Machines);
    }

    protected override void Ended(TNode node, bool power)
    {
        foreach (var other in Machines)
            if (other.Alive && (!power || Random.Chance(0.3)))
                other.Notify(new LinkDown(node.Self));
    }
}
