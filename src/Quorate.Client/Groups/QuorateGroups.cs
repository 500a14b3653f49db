using System.Diagnostics.CodeAnalysis;
using Quorate.Wire;

namespace Quorate;

/// <summary>
/// The partition groups of a cluster. "default" is not among them: every cluster has it, and nobody makes or deletes it.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateGroups
{
    /// <summary>As <see cref="CreateAsync(string, QuorateGroupOptions, CancellationToken)"/>, with what is usual.</summary>
    public virtual Task CreateAsync(string name, CancellationToken cancellationToken = default) =>
        CreateAsync(name, new QuorateGroupOptions(), cancellationToken);

    /// <summary>
    /// Completes when the group serves. When its name belonged to another one that was deleted, it is free some time later, and this call
    /// waits for that. Cancelled, it goes on being made: <see cref="DeleteAsync(string, CancellationToken)"/> ends that.
    /// </summary>
    public virtual Task CreateAsync(string name, QuorateGroupOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>In the order of their names.</summary>
    public virtual Task<IReadOnlyList<QuorateGroupView>> ListAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>All that the group holds is gone, and whoever holds something in it loses it. False: there is none of this name.</summary>
    public virtual Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// The same, also when a partition has lost most of its members for good: without <paramref name="force"/> the name then stays taken.
    /// If such members still run somewhere, their clients and those of the next group of this name may hold the same lock. It is refused
    /// while each partition has its members.
    /// </summary>
    public virtual Task<bool> DeleteAsync(string name, bool force, CancellationToken cancellationToken = default) =>
        force ? throw new NotSupportedException() : DeleteAsync(name, cancellationToken);

    /// <summary>Changes the number of replicas of every partition of a group. The partitions keep serving meanwhile.</summary>
    /// <param name="name">The group.</param>
    /// <param name="replicas">The new number, or 0 for the default: three, or as many as the cluster has members.</param>
    /// <param name="cancellationToken">Stops the waiting. The cluster continues with the change.</param>
    /// <returns>A task that completes when every partition has that many replicas, or for 0, when the change is accepted.</returns>
    /// <exception cref="QuorateUnavailableException">The change is not finished in time. A call with a token waits longer.</exception>
    public virtual Task SetReplicasAsync(string name, int replicas, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Replicas begin to move until all members have about as many: after members were added.</summary>
    public virtual Task BalanceAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// A "primary-backup" partition whose last replicas in sync are gone for good goes on with what another member has. What that one lacks
    /// is lost, and so is all that is held there. It is refused while somebody is there who has everything.
    /// </summary>
    /// <param name="name">The group.</param>
    /// <param name="partition">Its number, as <see cref="QuorateGroupView.Trouble"/> names it.</param>
    /// <param name="member">Who goes on.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    public virtual Task PromoteAsync(string name, int partition, int member, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>The options of a new group. Only the number of replicas can be changed later.</summary>
[Experimental("QUORATE001")]
public sealed class QuorateGroupOptions
{
    /// <summary>Its names are spread over so many logs, each with a leader of its own: 1 to 64.</summary>
    public int Partitions { get; set; } = GroupRow.UsualPartitions;

    /// <summary>On how many members each partition lives; 0: on three, or on all members until the cluster has three.</summary>
    public int Replicas { get; set; }

    /// <summary>"raft", "multi-paxos", "zab" or "primary-backup".</summary>
    public string Protocol { get; set; } = GroupRow.UsualProtocol;

    /// <summary>
    /// "disk": what was answered survives as all else that the cluster has. "memory": it survives as long as one member after the other
    /// restarts; when all do at once, or most, the group begins again, empty. "mapped": the same, and only restarts of whole machines
    /// count.
    /// </summary>
    public string Storage { get; set; } = "disk";

    /// <summary>
    /// Only members with these labels hold the group: "zone=a". Several values of a key are a choice: "zone=a,b". Empty: all members may.
    /// </summary>
    public string Labels { get; set; } = "";

    /// <summary>When a write is answered, in a group of "primary-backup".</summary>
    public QuorateReplication Replication { get; set; }
}

/// <summary>When the primary of a "primary-backup" partition answers a write. Other protocols wait for most replicas, always.</summary>
[Experimental("QUORATE001")]
public enum QuorateReplication
{
    /// <summary>When all replicas in sync have it: nothing is lost as long as one of them is left.</summary>
    Synchronous,

    /// <summary>
    /// When the primary has it. When the primary dies, its newest answers may be lost, and whatever is held in that partition is.
    /// </summary>
    Asynchronous,
}

/// <summary>A group as the cluster has it.</summary>
/// <param name="Name">As in <see cref="QuorateClient.GetGroup"/>.</param>
/// <param name="State">Where it is in its life.</param>
/// <param name="Protocol">Of each of its partitions.</param>
/// <param name="Partitions">How many it has.</param>
/// <param name="Replicas">The fewest replicas that any partition has now; 0 if that is not decided yet.</param>
/// <param name="Members">The ids of all members that hold a part of it.</param>
/// <param name="Trouble">Why it does not get on; empty when nothing is wrong.</param>
[Experimental("QUORATE001")]
public sealed record QuorateGroupView(
    string Name, QuorateGroupState State, string Protocol, int Partitions, int Replicas, IReadOnlyList<int> Members, string Trouble)
{
    /// <summary>As in <see cref="QuorateGroupOptions.Storage"/>.</summary>
    public string Storage { get; init; } = "disk";

    /// <summary>As in <see cref="QuorateGroupOptions.Labels"/>.</summary>
    public string Labels { get; init; } = "";

    /// <summary>When its writes are answered.</summary>
    public QuorateReplication Replication { get; init; }
}

[Experimental("QUORATE001")]
public enum QuorateGroupState
{
    /// <summary>Members are chosen, and write down that they will hold it.</summary>
    Making,

    Serving,

    /// <summary>It was deleted. Its name is free when no member and no client can take it for the old one any more.</summary>
    Deleting,
}
