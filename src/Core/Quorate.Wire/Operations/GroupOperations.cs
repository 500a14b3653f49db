namespace Quorate.Wire;

/// <summary>
/// Operations on the catalog of partition groups (partitions.md §3, §4), a primitive in the root partition named
/// <see cref="GroupRow.CatalogName"/>. <see cref="OperationTable"/> lists which of them clients may send. A disallowed request changes
/// nothing, and is answered with Invalid and a Text that says what to do. A command without effect changes no version.
/// </summary>
internal enum GroupOperation : byte
{
    /// <summary>
    /// Creates a group. Text group; Text protocol; Int32 partitions; Int32 replicas (0 for the default); Text
    /// <see cref="GroupRow.Storage"/>; Bool <see cref="GroupRow.IsAsynchronous"/>; optionally <see cref="GroupRow.Labels"/>, and after them
    /// optionally Bool <see cref="GroupRow.IsByKey"/>. Answer: Done, Int64 version of its creation.
    /// </summary>
    Create = 1,

    /// <summary>
    /// Deletes a group. Text group, spelled as at creation; optionally Bool force, which also ends partitions that have permanently lost
    /// their quorum. A group that never served is removed at once. Answer: Done, or No if the group does not exist.
    /// </summary>
    Delete = 2,

    /// <summary>
    /// As <see cref="Describe"/>, for clients that know only partitioning by name (keys.md §3). It refuses the name of a group that is
    /// partitioned by key, and lists such a group without its partitions.
    /// </summary>
    Read = 3,

    /// <summary>
    /// From the root's leader: proposes a placement. Text group; Int64 <see cref="GroupRow.Version"/> on which the plan is based; Int32
    /// count; each partition's Sized configuration, or after a count of 0, Text why no plan is possible; optionally Int32 above all
    /// partition numbers that members hold but the catalog does not know. Each partition gets an unused number, and any earlier offer is
    /// void. Answer: Done, or No if the row has changed.
    /// </summary>
    Offer = 4,

    /// <summary>
    /// From a member: it has durably recorded its assignment. Int32 partition; Byte member; UInt64 directory. The group is listed once all
    /// members of all its partitions are ready. Answer: Done, or No if the offer was replaced, the group was deleted, or the configuration
    /// does not list this member and directory. From <see cref="Since.LargeGroups"/> on, the fields may be repeated for further partitions,
    /// and the answer is No if it is No for any of them.
    /// </summary>
    Ready = 5,

    /// <summary>
    /// From a member: its replica has permanently ended. The fields of Ready, then UInt32 an epoch above all that it used. Answer: as for
    /// Ready, and also Done if the partition is already gone. The fields may be repeated like those of Ready.
    /// </summary>
    Over = 6,

    /// <summary>
    /// From the root's leader: removes a deleted group in which no client can hold anything. Text group; Int64 version as for Offer. A
    /// majority of each partition's voters must have reported Over. Answer: Done, or No if the row has changed or is gone.
    /// </summary>
    Forget = 7,

    /// <summary>
    /// From a member or the root's leader: changes a primary-backup view. Int32 partition; Sized request (<see cref="IViewRules"/>).
    /// Answer: Done if the view changed, otherwise No.
    /// </summary>
    View = 8,

    /// <summary>
    /// From the root's leader: moves a replica. Int32 partition; Int64 version as for Offer; Sized configuration with the incoming member;
    /// Byte outgoing member. An empty configuration cancels a move, and removes the incoming member again. From
    /// <see cref="Since.ReplicaCounts"/> on, outgoing member 0 adds a replica, and an empty configuration with a current member removes
    /// one. Answer: Done, or No if the row has changed or is gone.
    /// </summary>
    Move = 9,

    /// <summary>
    /// From a partition's leader: reports a committed configuration. Int32 partition; Int32 the move that it knows
    /// (<see cref="GroupPartition.Moves"/>); Int64 log position; Sized configuration. If it is the wanted one and newer than the recorded
    /// one, the move completes and the outgoing member ends its replica. Answer: Done, or No if it is ignored.
    /// </summary>
    Moved = 10,

    /// <summary>
    /// From a member whose replica is in no configuration of the catalog. The fields of Ready. Answer: Done if the replica must end, or No
    /// if it is still wanted or the partition does not exist.
    /// </summary>
    Stray = 11,

    /// <summary>From an operator. Byte member; Bool whether to move all replicas off it or to allow them again. Answer: Done.</summary>
    Drain = 12,

    /// <summary>
    /// From an operator to start balancing, and from the root's leader to end it. Bool whether to move replicas until all members have
    /// about the same number. Answer: Done.
    /// </summary>
    Balance = 13,

    /// <summary>
    /// From the root's leader: records why moves are stalled. Text group; Int64 version as for Offer; Text reason, or empty to clear it.
    /// Answer: Done, or No if the row has changed or is gone.
    /// </summary>
    Explain = 14,

    /// <summary>
    /// From the root's leader: ends a partition whose members lost their data, as if its group were deleted (partitions.md §4.6). Int32
    /// partition; Int64 version as for Offer. Answer: Done, or No if the row has changed or a replica can continue.
    /// </summary>
    Lost = 15,

    /// <summary>
    /// From the root's leader: replaces a lost partition, once no client can hold anything in it, with a new one for the same slots. Int32
    /// partition; Int64 version as for Offer; Sized configuration; optionally Int32 as for Offer. It is repeated if the offer stalls.
    /// Answer: Done, or No if the row has changed.
    /// </summary>
    Renew = 16,

    /// <summary>
    /// From a partition's leader: extends its range of reserved epochs before that runs out. Int32 partition; UInt32 current epoch. Answer:
    /// Done, or No if nothing changes.
    /// </summary>
    Epoch = 17,

    /// <summary>
    /// From an operator: makes a member the primary of a primary-backup partition and accepts the loss of what it lacks, because no
    /// complete replica will return. Text group; Int32 partition; Byte member. Answer: Done.
    /// </summary>
    Promote = 18,

    /// <summary>
    /// From <c>quorate recover</c>, before a log exists: starts a new cluster from the remains of another. The first request has an empty
    /// Text; Int32 partition numbers to skip; UInt32 highest surviving epoch; UInt32 epochs to skip. Then one per group: Text group; Int32
    /// count; for each surviving partition, Int32 partition, Sized configuration and UInt64 a term above all that it used. Other partitions
    /// restart empty. Answer: Done, or No if the group does not exist.
    /// </summary>
    BeginAnew = 19,

    /// <summary>
    /// From the root's leader: treats all replicas of a partition as ended, when its group was deleted by force and too few members remain.
    /// Int32 partition; Int64 version as for Offer. Answer: Done, or No if the row has changed or is gone.
    /// </summary>
    Abandon = 20,

    /// <summary>
    /// Sets <see cref="GroupRow.Replicas"/>; the root's leader then adds or removes replicas. It needs <see cref="Since.ReplicaCounts"/>.
    /// Text group; Int32 replicas (0: the default). Answer: Done.
    /// </summary>
    SetReplicas = 21,

    /// <summary>Reads groups. Text group (empty for all). Answer: Done, Int32 count; each Sized <see cref="GroupRow"/>, by name.</summary>
    Describe = 22,

    /// <summary>From a member: pauses or resumes the autopilot. It needs <see cref="Since.Autopilot"/>. Bool paused. Answer: Done.</summary>
    Pause = 23,

    /// <summary>
    /// From the root's leader: drops removed members from <see cref="GroupPartition.Left"/>. It needs <see cref="Since.Autopilot"/>. Text
    /// group; Int64 version as for Offer; Sized member ids. Answer: Done, or No if the row has changed.
    /// </summary>
    Prune = 24,

    /// <summary>
    /// From a member: records the target number of voters. It needs <see cref="Since.VoterTarget"/>. A <see cref="VoterTargetRow"/>; from
    /// the root's leader also the row that it has read. Answer: Done, or No if the row has changed.
    /// </summary>
    SetVoterTarget = 25,
}
