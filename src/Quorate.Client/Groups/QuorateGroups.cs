using System.Text.Json.Serialization;
using Quorate.Wire;

namespace Quorate;

/// <summary>
/// Creates, lists and deletes the partition groups of a cluster. The group <c>default</c> always exists, and is not listed.
/// </summary>
public abstract class QuorateGroups
{
    /// <summary>Creates a group with the default options, and waits until the group is ready.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="cancellationToken">A token that stops the wait. The cluster continues to create the group unless you delete it.</param>
    /// <exception cref="InvalidOperationException">The cluster rejected the name.</exception>
    public virtual Task CreateAsync(string name, CancellationToken cancellationToken = default) =>
        CreateAsync(name, new QuorateGroupOptions(), cancellationToken);

    /// <summary>Creates a group, and waits until the group is ready.</summary>
    /// <remarks>
    /// If a group that is being deleted has this name, or holds capacity that the new group needs, the call first waits until that group's
    /// name is free. That usually takes longer than the session timeout, so pass a cancellation token.
    /// </remarks>
    /// <param name="name">The name of the group.</param>
    /// <param name="options">The group's partitions, replicas, protocol and storage.</param>
    /// <param name="cancellationToken">A token that stops the wait. The cluster continues to create the group unless you delete it.</param>
    /// <exception cref="InvalidOperationException">The cluster rejected the name or the options.</exception>
    /// <exception cref="QuorateUnavailableException">
    /// The group was not ready within the session timeout, but may still be created. Pass a cancellation token to wait longer.
    /// </exception>
    public virtual Task CreateAsync(string name, QuorateGroupOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Lists the groups, sorted by name.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<IReadOnlyList<QuorateGroupView>> ListAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Deletes a group and all of its data. Clients lose every grant that they hold in the group.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the group was deleted, or <see langword="false"/> if it does not exist.</returns>
    public virtual Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Deletes a group and all of its data. If a partition has permanently lost a majority of its replicas, you can force the deletion.
    /// </summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="force">
    /// Whether to free the group's name even if a partition has too few reachable replicas to confirm the deletion. Forcing is unsafe if
    /// the unreachable members are still running. A client of the old group and a client of a new group with the same name could then both
    /// hold the same lock.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the group was deleted, or <see langword="false"/> if it does not exist.</returns>
    /// <exception cref="InvalidOperationException">
    /// <paramref name="force"/> is set, but no partition has lost a majority of its replicas.
    /// </exception>
    public virtual Task<bool> DeleteAsync(string name, bool force, CancellationToken cancellationToken = default) =>
        force ? throw new NotSupportedException() : DeleteAsync(name, cancellationToken);

    /// <summary>Changes the number of replicas of every partition of a group. The group stays available during the change.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="replicas">
    /// The new number of replicas, or 0 for the default. The default is three replicas, or one per member while the cluster has fewer than
    /// three members.
    /// </param>
    /// <param name="cancellationToken">A token that stops the wait. The cluster continues with the change.</param>
    /// <returns>
    /// A task that completes when every partition has the requested number of replicas. If <paramref name="replicas"/> is 0, the task
    /// completes as soon as the cluster accepts the change.
    /// </returns>
    /// <exception cref="QuorateUnavailableException">
    /// The change did not finish within the session timeout. Pass a cancellation token to wait longer.
    /// </exception>
    public virtual Task SetReplicasAsync(string name, int replicas, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Starts moving replicas so that all members hold about the same number of replicas. Call this method after you add members.
    /// </summary>
    /// <remarks>The method returns without waiting for the moves to finish.</remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task BalanceAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Makes a member the primary of a <c>primary-backup</c> partition that has permanently lost all of its in-sync replicas. This
    /// operation can lose data.
    /// </summary>
    /// <remarks>Any writes that the promoted member has not received are lost. All grants in the partition are also lost.</remarks>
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

/// <summary>Configures a new group. After the group is created, only its number of replicas can be changed.</summary>
public sealed class QuorateGroupOptions
{
    /// <summary>Gets or sets the number of partitions, from 1 to 256. Each partition has its own log and leader.</summary>
    public int Partitions { get; set; } = GroupRow.DefaultPartitions;

    /// <summary>
    /// Gets or sets the number of members that hold each partition. The default, 0, selects three replicas, or one per member while the
    /// cluster has fewer than three members. If the cluster maintains more voters by itself, it selects that number instead of three.
    /// </summary>
    public int Replicas { get; set; }

    /// <summary>
    /// Gets or sets the replication protocol: <c>raft</c>, <c>multi-paxos</c>, <c>zab</c>, <c>primary-backup</c> or <c>gossip</c>.
    /// </summary>
    public string Protocol { get; set; } = GroupRow.DefaultProtocol;

    /// <summary>Gets or sets the storage level: <c>disk</c> (the default), <c>memory</c> or <c>mapped</c>.</summary>
    /// <remarks>
    /// With <c>disk</c>, acknowledged writes are durable. With <c>memory</c>, acknowledged writes survive rolling restarts, but the group
    /// restarts empty if most or all of its members restart at once. <c>mapped</c> is like <c>memory</c>, except that a member keeps its
    /// data when its process restarts, and loses it only when its machine restarts.
    /// </remarks>
    public string Storage { get; set; } = "disk";

    /// <summary>Gets or sets the replication protocol. The default is Raft.</summary>
    /// <remarks>This is the typed form of <see cref="Protocol"/>.</remarks>
    [JsonIgnore]
    public QuorateGroupProtocol ReplicationProtocol
    {
        get => Client.GroupSettings.Protocol.Parse(Protocol);
        set => Protocol = Client.GroupSettings.Protocol.Replace(Protocol, value);
    }

    /// <summary>Gets or sets which failures the data survives. The default is the disk.</summary>
    /// <remarks>This is the typed form of <see cref="Storage"/>.</remarks>
    [JsonIgnore]
    public QuorateStorageLevel StorageLevel
    {
        get => Client.GroupSettings.Storage.Parse(Storage);
        set => Storage = Client.GroupSettings.Storage.Replace(Storage, value);
    }

    /// <summary>Gets or sets the labels that a member must have to hold replicas of the group, such as <c>zone=a</c>.</summary>
    /// <remarks>
    /// The label <c>zone=a,b</c> matches members in either zone. If this property is empty, any member may hold replicas.
    /// </remarks>
    public string Labels { get; set; } = "";

    /// <summary>Gets or sets whether a <c>primary-backup</c> group replicates writes synchronously or asynchronously.</summary>
    public QuorateReplication Replication { get; set; }

    /// <summary>Gets or sets whether a map is stored in one partition (the default) or spread over all partitions.</summary>
    public QuoratePartitionBy PartitionBy { get; set; }
}

/// <summary>Specifies how a group distributes its data over its partitions.</summary>
public enum QuoratePartitionBy
{
    /// <summary>Each primitive is stored entirely in one partition, which its name determines.</summary>
    Name,

    /// <summary>
    /// The entries of maps, sets, multimaps and counter maps are spread over all partitions by a hash of their key. Other primitives are
    /// placed by name.
    /// </summary>
    /// <remarks>
    /// Snapshots, the order of changes and the order of versions then hold within each partition, and no longer for a whole map.
    /// </remarks>
    Key,
}

/// <summary>
/// Specifies when the primary of a <c>primary-backup</c> partition acknowledges a write. Groups that use a consensus protocol, such as
/// <c>raft</c>, always wait for a majority instead.
/// </summary>
public enum QuorateReplication
{
    /// <summary>
    /// The primary acknowledges a write after all in-sync replicas have it. No data is lost as long as one of those replicas survives.
    /// </summary>
    Synchronous,

    /// <summary>
    /// The primary acknowledges a write without waiting for the backups. If the primary fails, recent writes may be lost, and all grants in
    /// the partition are lost.
    /// </summary>
    Asynchronous,
}

/// <summary>Describes a partition group.</summary>
/// <param name="Name">The name of the group.</param>
/// <param name="State">The group's lifecycle state.</param>
/// <param name="Protocol">The replication protocol of the group's partitions.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Replicas">The replica count of the partition that has the fewest replicas, or 0 if no replicas are assigned yet.</param>
/// <param name="Members">The ids of the members that hold at least one partition.</param>
/// <param name="Trouble">The problem that keeps the group from making progress, or an empty string.</param>
public sealed record QuorateGroupView(
    string Name,
    QuorateGroupState State,
    string Protocol,
    int Partitions,
    int Replicas,
    IReadOnlyList<int> Members,
    string Trouble
)
{
    /// <summary>Gets the storage level. See <see cref="QuorateGroupOptions.Storage"/>.</summary>
    public string Storage { get; init; } = "disk";

    /// <summary>
    /// Gets the labels that a member must have to hold replicas of the group. See <see cref="QuorateGroupOptions.Labels"/>.
    /// </summary>
    public string Labels { get; init; } = "";

    /// <summary>Gets the replication mode, synchronous or asynchronous. It applies only to <c>primary-backup</c> groups.</summary>
    public QuorateReplication Replication { get; init; }

    /// <summary>Gets whether the group is partitioned by name or by key.</summary>
    public QuoratePartitionBy PartitionBy { get; init; }
}

/// <summary>Specifies the lifecycle state of a partition group.</summary>
public enum QuorateGroupState
{
    /// <summary>The group is being created. The cluster is assigning its replicas to members.</summary>
    Making,

    /// <summary>The group is created and accepts requests.</summary>
    Serving,

    /// <summary>
    /// The group was deleted, but its name cannot be reused yet. The name becomes free when no member or client can still be using the old
    /// group.
    /// </summary>
    Deleting,
}
