using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Hosts;

/// <summary>Gives the global invariants access to the disks of <see cref="LogNode"/>s.</summary>
/// <param name="logOfLeader">Returns the log of the running leader of a term, or null. Protocols without that check omit it.</param>
internal sealed class NodeWitness(Func<ReplicaId, LogNode> node, Func<ulong, LogMap?>? logOfLeader = null)
    : IRaftWitness,
        IZabWitness,
        IMultiPaxosWitness,
        ITotemWitness
{
    public LogMap? DurableLog(ReplicaId id, ulong directory) => node(id).Disk.Map;

    public Promise DurablePromise(ReplicaId id) => node(id).Disk.Promise;

    public LogMap? LogOfLeader(ulong term) => logOfLeader?.Invoke(term);

    public bool IsDamaged(ReplicaId id, long index) => node(id).Mark.Any(d => d.Index == index);
}
