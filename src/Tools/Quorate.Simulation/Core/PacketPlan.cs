using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Core;

/// <summary>The parameters that every <see cref="PacketWorld{TNode}"/> has. Derived classes draw them from the seed.</summary>
internal abstract class PacketPlan(ref Prng prng, int rarity = 1) : FaultPlan(ref prng, pace: 1, rarity)
{
    public int Members { get; protected set; }

    /// <summary>The number of nodes that stand by until an operator adds them.</summary>
    public int Spares { get; protected set; }

    /// <summary>The mean interval between membership changes, or 0 for none.</summary>
    public long Membership { get; protected set; }
    public int Clients { get; protected set; }
    public int Keys { get; protected set; }
    public long ThinkMicros { get; protected set; }
    public double Loss { get; protected set; }
    public double Double { get; protected set; }
    public double Late { get; protected set; }
    public long LateMicros { get; protected set; }
    public double Overtaking { get; protected set; } = 1;

    /// <summary>The log size at which a snapshot is due.</summary>
    public long SnapshotBytes { get; protected set; }

    /// <summary>The padding of each value, so that segments fill up.</summary>
    public int ValueBytes { get; protected set; }
    public int SegmentBytes { get; protected set; }

    /// <summary>The size of the journal cache. A small cache forces reads from the disk.</summary>
    public long RecentBytes { get; protected set; }
}
