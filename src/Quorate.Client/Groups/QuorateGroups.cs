using System.Diagnostics.CodeAnalysis;
using Quorate.Wire;

namespace Quorate;

/// <summary>
/// Creates, lists and deletes the partition groups of a cluster. The group <c>default</c> always exists, and is not listed.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateGroups
{
    /// <summary>Creates a group with the default options, and waits until it serves requests.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="cancellationToken">A token that stops the wait. The cluster continues to create the group unless you delete it.</param>
    /// <exception cref="InvalidOperationException">The cluster rejected the name.</exception>
    public virtual Task CreateAsync(string name, CancellationToken cancellationToken = default) =>
        CreateAsync(name, new QuorateGroupOptions(), cancellationToken);

    /// <summary>
    /// Creates a group, and waits until it serves requests. If a group with this name is being deleted, the call first waits until the name
    /// is free.
    /// </summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="options">The group's partitions, replicas, protocol and storage.</param>
    /// <param name="cancellationToken">A token that stops the wait. The cluster continues to create the group unless you delete it.</param>
    /// <exception cref="InvalidOperationException">The cluster rejected the name or the options.</exception>
    /// <exception cref="QuorateUnavailableException">The group was not ready in time. A call with a token waits longer.</exception>
    public virtual Task CreateAsync(string name, QuorateGroupOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Lists the groups, sorted by name.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<IReadOnlyList<QuorateGroupView>> ListAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Deletes a group and all of its data. Clients lose every grant that they hold in it.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the group was deleted, or <see langword="false"/> if it does not exist.</returns>
    public virtual Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Deletes a group and all of its data, optionally even if a partition has permanently lost its majority.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="force">
    /// Whether to free the name without that majority. If the missing members are still running, their clients and the clients of a new
    /// group with this name may hold the same lock.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the group was deleted, or <see langword="false"/> if it does not exist.</returns>
    /// <exception cref="InvalidOperationException"><paramref name="force"/> is set, but no partition has lost its members.</exception>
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

    /// <summary>
    /// Starts to move replicas until all members hold about the same number. Call it after adding members. It does not wait for the moves.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task BalanceAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Makes a member the primary of a <c>primary-backup</c> partition that has permanently lost all of its in-sync replicas. Writes that
    /// the member lacks are lost, and so are all grants in the partition.
    /// </summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="partition">The partition's number, as shown in <see cref="QuorateGroupView.Trouble"/>.</param>
    /// <param name="member">The id of the member to promote.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="InvalidOperationException">
    /// The cluster rejected the request, for example because an in-sync replica is still available.
    /// </exception>
    public virtual Task PromoteAsync(string name, int partition, int member, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>The options of a new group. Only the number of replicas can be changed later.</summary>
[Experimental("QUORATE001")]
public sealed class QuorateGroupOptions
{
    /// <summary>Gets or sets the number of partitions, from 1 to 64. Each partition has its own log and leader.</summary>
    public int Partitions { get; set; } = GroupRow.DefaultPartitions;

    /// <summary>
    /// Gets or sets the number of members that hold each partition. The default, 0, means three, or all members while the cluster has fewer
    /// than three.
    /// </summary>
    public int Replicas { get; set; }

    /// <summary>
    /// Gets or sets the replication protocol: <c>raft</c>, <c>multi-paxos</c>, <c>zab</c>, <c>primary-backup</c> or <c>gossip</c>.
    /// </summary>
    public string Protocol { get; set; } = GroupRow.DefaultProtocol;

    /// <summary>Gets or sets the storage level: <c>disk</c> (the default), <c>memory</c> or <c>mapped</c>.</summary>
    /// <remarks>
    /// With <c>disk</c>, acknowledged writes are durable. With <c>memory</c>, they survive rolling restarts, but the group restarts empty
    /// if most or all of its members restart at once. <c>mapped</c> is like <c>memory</c>, except that only restarts of whole machines
    /// count.
    /// </remarks>
    public string Storage { get; set; } = "disk";

    /// <summary>
    /// Gets or sets the labels that a member must have to hold the group, such as <c>zone=a</c>. <c>zone=a,b</c> accepts either value. If
    /// it is empty, any member may hold the group.
    /// </summary>
    public string Labels { get; set; } = "";

    /// <summary>Gets or sets when a <c>primary-backup</c> group acknowledges a write.</summary>
    public QuorateReplication Replication { get; set; }
}

/// <summary>
/// Specifies when the primary of a <c>primary-backup</c> partition acknowledges a write. The consensus protocols always wait for a
/// majority.
/// </summary>
[Experimental("QUORATE001")]
public enum QuorateReplication
{
    /// <summary>After all in-sync replicas have the write. No data is lost as long as one of them survives.</summary>
    Synchronous,

    /// <summary>
    /// As soon as the primary has the write. If the primary fails, recent writes may be lost, and all grants in the partition are lost.
    /// </summary>
    Asynchronous,
}

/// <summary>Describes a partition group.</summary>
/// <param name="Name">The name of the group.</param>
/// <param name="State">The group's lifecycle state.</param>
/// <param name="Protocol">The replication protocol of its partitions.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Replicas">The lowest current number of replicas of any partition, or 0 if that is not decided yet.</param>
/// <param name="Members">The ids of the members that hold at least one partition.</param>
/// <param name="Trouble">The problem that keeps the group from making progress, or an empty string.</param>
[Experimental("QUORATE001")]
public sealed record QuorateGroupView(
    string Name, QuorateGroupState State, string Protocol, int Partitions, int Replicas, IReadOnlyList<int> Members, string Trouble)
{
    /// <summary>Gets the storage level. See <see cref="QuorateGroupOptions.Storage"/>.</summary>
    public string Storage { get; init; } = "disk";

    /// <summary>Gets the labels that a member must have to hold the group. See <see cref="QuorateGroupOptions.Labels"/>.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Gets when the group acknowledges writes, if its protocol is <c>primary-backup</c>.</summary>
    public QuorateReplication Replication { get; init; }
}

/// <summary>Specifies the lifecycle state of a partition group.</summary>
[Experimental("QUORATE001")]
public enum QuorateGroupState
{
    /// <summary>The group is being created: members are being chosen, and are recording their replica assignments.</summary>
    Making,

    /// <summary>The group is created and accepts requests.</summary>
    Serving,

    /// <summary>The group was deleted. Its name becomes free when no member or client can still be using the old group.</summary>
    Deleting,
}
