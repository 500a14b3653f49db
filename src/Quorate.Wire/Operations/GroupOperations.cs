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
}

/// <summary>The lifecycle state of a group or a partition.</summary>
internal enum GroupState : byte
{
    /// <summary>It has no partitions yet.</summary>
    Wanted = 1,

    /// <summary>Its members are recording their assignments.</summary>
    Offered = 2,

    /// <summary>It serves.</summary>
    Listed = 3,

    /// <summary>It was deleted. Its name stays reserved until its clients must have noticed.</summary>
    Leaving = 4,
}

/// <summary>The catalog's record of one partition of a group.</summary>
/// <param name="Number">The partition's number, which is never reused.</param>
/// <param name="Formed">Its initial configuration, which is index 0 of its log (partitions.md §4.2).</param>
/// <param name="Reported">The members that reported Ready or, once the group is leaving, Over.</param>
internal sealed record GroupPartition(int Number, ClusterConfiguration Formed, IReadOnlyList<byte> Reported)
{
    /// <summary>Gets the configuration that the partition's leader last reported.</summary>
    public ClusterConfiguration Present { get; init; } = Formed;

    /// <summary>Gets the index of <see cref="Present"/> in the partition's log.</summary>
    public long PresentAt { get; init; }

    /// <summary>Gets the number of replica moves so far. A canceled move counts twice.</summary>
    public int Moves { get; init; }

    /// <summary>Gets the member that is receiving a replica. It does not vote until the partition's leader promotes it.</summary>
    public ConfiguredMember? Incoming { get; init; }

    /// <summary>Gets the member that leaves once the incoming one votes. It is set alone for a canceled move or a shrink.</summary>
    public ConfiguredMember? Outgoing { get; init; }

    /// <summary>
    /// Gets the directory ids that have given the partition up. An id never returns, because its votes are forgotten: a member takes
    /// the partition back under the next id (<see cref="DirectoryOf"/>).
    /// </summary>
    public IReadOnlyList<(ReplicaId Id, ulong Directory)> Left { get; init; } = [];

    /// <summary>Gets the partition's own state in a listed group. It differs from Listed only after its members lost data.</summary>
    public GroupState State { get; init; } = GroupState.Listed;

    /// <summary>Gets the members that reported Over under an unrecorded directory id, and so lost their in-memory data.</summary>
    public IReadOnlyList<byte> Emptied { get; init; } = [];

    /// <summary>Gets the epoch in which its versions start, or 0 to use the group's epoch.</summary>
    public uint Epoch { get; init; }

    /// <summary>Gets an upper bound of its epochs, which remains known even if all replicas are lost.</summary>
    public uint LastEpoch { get; init; }

    public GroupState StateIn(GroupRow group) => group.State == GroupState.Listed ? State : group.State;

    public bool IsMoving => Incoming is not null || Outgoing is not null;

    /// <summary>Gets the configuration after the current move.</summary>
    public ClusterConfiguration Wanted
    {
        get
        {
            var wanted = Outgoing is null ? Present : Present.Without(Outgoing.Id);
            return Incoming is null ? wanted : wanted.With(Incoming);
        }
    }

    /// <summary>
    /// Determines whether a configuration completes the move. An existing member may still be regaining its vote under a new directory id,
    /// but the incoming member must vote under the chosen one.
    /// </summary>
    public bool IsSettledBy(ClusterConfiguration configuration)
    {
        var wanted = Wanted;
        if (configuration.Members.Length != wanted.Members.Length)
            return false;
        foreach (var m in configuration.Members)
            if (wanted.Find(m.Id) is null || m is { Voter: false, Returning: false })
                return false;
        return Incoming is null || configuration.IsVoter(Incoming.Id, Incoming.Directory);
    }

    /// <summary>Determines whether a configuration ends a move, or changes a member's vote or directory id.</summary>
    public bool IsChangedBy(ClusterConfiguration configuration)
    {
        if (IsMoving)
            return true;
        foreach (var m in configuration.Members)
            if (Present.Find(m.Id) is not { } known || (known.Directory, known.Voter) != (m.Directory, m.Voter))
                return true;
        return false;
    }

    /// <summary>Determines whether a member holds the partition, or is about to.</summary>
    public bool Names(ReplicaId id) => Present.Find(id) is not null || Incoming?.Id == id || Outgoing?.Id == id;

    /// <summary>Determines whether a member holds the partition under this directory id, or is about to.</summary>
    public bool Names(ReplicaId id, ulong directory) =>
        Present.Names(id, directory)
        || (Incoming is { } coming && (coming.Id, coming.Directory) == (id, directory))
        || (Outgoing is { } going && (going.Id, going.Directory) == (id, directory));

    /// <summary>Gets whether a majority has reported in every configuration that the log may have during the current move.</summary>
    public bool HasMajorityReport
    {
        get
        {
            if (!MajorityReported(Present))
                return false;
            if (!IsMoving)
                return true;
            var all = Outgoing is null ? Present : Present.With(Outgoing);
            return MajorityReported(Wanted) && MajorityReported(Incoming is null ? all : all.With(Incoming));
        }
    }

    /// <summary>
    /// Gets whether the partition can no longer commit. If members returned without their data, a majority of the recorded configuration is
    /// not enough, because the last member may have become the only voter. All must then have reported.
    /// </summary>
    public bool HasEnded
    {
        get
        {
            if (HasMajorityReport)
                return true;
            foreach (var m in Present.Members)
                if (!HasReportedOver(m.Id))
                    return false;
            return (Incoming is null || HasReportedOver(Incoming.Id)) && (Outgoing is null || HasReportedOver(Outgoing.Id));
        }
    }

    public bool HasReportedOver(ReplicaId id) => Reported.Contains(id.Value) || Emptied.Contains(id.Value);

    private bool MajorityReported(ClusterConfiguration configuration) =>
        configuration.Members.Count(m => m.Voter && Reported.Contains(m.Id.Value)) > configuration.VoterCount / 2;

    public bool HasLeft(ReplicaId id, ulong directory)
    {
        foreach (var left in Left)
            if (left == (id, directory))
                return true;
        return false;
    }

    /// <summary>
    /// Gets the directory id under which a member holds this partition, or would hold it (partitions.md §4.3). It starts at the id of the
    /// member's store, and increases each time the member gives the partition up.
    /// </summary>
    public ulong DirectoryOf(ReplicaId id, ulong directory)
    {
        while (HasLeft(id, directory))
            directory++;
        return directory;
    }

    internal void Write(ByteWriter w)
    {
        w.Int32(Number);
        w.Sized(Formed.Encode());
        w.Sized([.. Reported]);
        w.Int32(Moves);
        w.Int64(PresentAt);
        w.Sized(PresentAt == 0 ? [] : Present.Encode());
        w.Sized(Incoming is null ? [] : new ClusterConfiguration([Incoming]).Encode());
        w.Sized(Outgoing is null ? [] : new ClusterConfiguration([Outgoing]).Encode());
        w.Int32(Left.Count);
        foreach (var (id, directory) in Left)
        {
            w.Byte(id.Value);
            w.UInt64(directory);
        }
    }

    /// <summary>Gets whether any field that <see cref="WriteLifecycle"/> writes differs from its default.</summary>
    internal bool HasLifecycle => State != GroupState.Listed || Emptied.Count > 0 || Epoch != 0 || LastEpoch != 0;

    /// <summary>Gets the partition as ended, with all members treated as having lost their data.</summary>
    public GroupPartition Abandoned =>
        this with
        {
            State = GroupState.Leaving,
            Reported = [],
            Emptied =
            [
                .. Present.Members.Append(Incoming).Append(Outgoing).OfType<ConfiguredMember>().Select(static m => m.Id.Value).Distinct(),
            ],
        };

    internal void WriteLifecycle(ByteWriter w)
    {
        w.Byte((byte)State);
        w.Sized([.. Emptied]);
        w.UInt32(Epoch);
        w.UInt32(LastEpoch);
    }

    internal GroupPartition WithLifecycle(ref ByteReader r) =>
        this with
        {
            State = (GroupState)r.Byte(),
            Emptied = r.Sized().ToArray(),
            Epoch = r.UInt32(),
            LastEpoch = r.UInt32(),
        };

    /// <summary>Reads a partition, or returns null if the bytes are malformed.</summary>
    internal static GroupPartition? Read(ref ByteReader r)
    {
        int number = r.Int32();
        var formed = ClusterConfiguration.Decode(r.Sized());
        byte[] reported = r.Sized().ToArray();
        int moves = r.Int32();
        long at = r.Int64();
        var present = r.Sized();
        ReadOnlySpan<byte> coming = r.Sized(),
            going = r.Sized();
        var left = new (ReplicaId, ulong)[r.Count(9)];
        for (int i = 0; i < left.Length; i++)
            left[i] = (new ReplicaId(r.Byte()), r.UInt64());
        if (r.Failed || formed is null || (at == 0 ? formed : ClusterConfiguration.Decode(present)) is not { } now)
            return null;
        return new GroupPartition(number, formed, reported)
        {
            Present = now,
            PresentAt = at,
            Moves = moves,
            Incoming = One(coming),
            Outgoing = One(going),
            Left = left,
        };
    }

    private static ConfiguredMember? One(ReadOnlySpan<byte> configuration) =>
        ClusterConfiguration.Decode(configuration) is { Members: [var member] } ? member : null;
}

/// <summary>The catalog's record of a group: its settings, state and partitions.</summary>
internal sealed record GroupRow
{
    public const string CatalogName = "groups";

    /// <summary>
    /// The name for which <see cref="GroupOperation.Read"/> returns all groups with the trouble that the member sees. No group can have
    /// it, so an older member returns none.
    /// </summary>
    public const string AllWithHealth = "*";

    /// <summary>The protocol whose partitions each have a view row in the catalog.</summary>
    public const string PrimaryBackup = "primary-backup";

    private const string MultiPaxos = "multi-paxos";

    /// <summary>The protocol without partitions, in which every member holds all data (src/Quorate.Primitives/Convergent).</summary>
    public const string Gossip = "gossip";

    /// <summary>The levels of <see cref="Storage"/>.</summary>
    public const string Disk = "disk",
        Mapped = "mapped",
        Memory = "memory";

    /// <summary><see cref="CatalogName"/> as UTF-8.</summary>
    public static ReadOnlySpan<byte> CatalogKey => "groups"u8;

    /// <summary>The maximum number of partitions per group, and the number of hash slots that map names to partitions.</summary>
    public const int MaxPartitions = 256,
        Slots = 1024;

    /// <summary>Gets the maximum number of partitions per group under a level of rules.</summary>
    public static int MaxPartitionsAt(RulesLevel level) => level >= Since.LargeGroups ? MaxPartitions : 64;

    public const int MaxNameBytes = 64;

    public const int DefaultPartitions = 8;
    public const string DefaultProtocol = "raft";

    /// <summary>The maximum number of groups, including wanted and leaving ones. It exceeds what a cluster can serve.</summary>
    public const int MaxGroups = 1024;

    public const int MaxReplicas = Limits.MaxVoters;

    /// <summary>The number of replicas of a group whose <see cref="Replicas"/> is 0, if the cluster has that many members.</summary>
    public const int DefaultReplicas = 3;

    /// <summary>The name of the group that always exists: the root partition's row store.</summary>
    public const string DefaultName = "default";

    /// <summary>Gets the version of the catalog row. It is not encoded, so it is 0 in clients.</summary>
    public long Version { get; init; }

    public required string Name { get; init; }
    public required GroupState State { get; init; }

    /// <summary>Gets the protocol's name, as in the settings.</summary>
    public required string Protocol { get; init; }
    public required int PartitionCount { get; init; }

    /// <summary>
    /// Gets the number of replicas that the operator asked for, or 0 for the default: <see cref="DefaultReplicas"/>, or as many as the
    /// cluster has members. The actual replicas of a partition are <see cref="GroupPartition.Present"/>.
    /// </summary>
    public required int Replicas { get; init; }

    public bool IsSingleCopyByRequest => Replicas == 1;

    /// <summary>Gets the group's storage level (storage.md §5).</summary>
    public string Storage { get; init; } = Disk;

    /// <summary>Gets whether members can lose the data on restart. The group restarts empty if too many do (partitions.md §4.6).</summary>
    public bool IsVolatile => Storage != Disk;

    /// <summary>Gets whether a primary acknowledges writes before its backups have them. Such writes are lost if it fails.</summary>
    public bool IsAsynchronous { get; init; }

    /// <summary>Gets the epoch in which its versions start. It is above every epoch of an earlier group with the same name.</summary>
    public required uint Epoch { get; init; }

    /// <summary>Gets the reason why the group makes no progress, or an empty string.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>Gets the partitions. There are none while the group is in the Wanted state.</summary>
    public IReadOnlyList<GroupPartition> Partitions { get; init; } = [];

    /// <summary>Gets the members that an operator has drained.</summary>
    public IReadOnlyList<byte> Drained { get; init; } = [];

    /// <summary>Gets whether the group was deleted by force, so that deletion does not wait for lost members.</summary>
    public bool IsForced { get; init; }

    /// <summary>Gets the epoch in which a partition's versions start.</summary>
    public uint EpochOf(GroupPartition partition) => Math.Max(Epoch, partition.Epoch);

    /// <summary>
    /// Gets the number of epochs that a partition may use before its leader must report them, since the count is unknown once all replicas
    /// are lost. A leader change takes one epoch, or 256 where the epoch is a ballot with its owner in the low byte. The number is small
    /// because JSON readers represent versions exactly only up to epoch 2^21.
    /// </summary>
    public uint EpochsAhead => Protocol == MultiPaxos ? 65_536u : MinEpochsAhead;

    /// <summary>The smallest value of <see cref="EpochsAhead"/>. A partition that replaces a lost one begins above this epoch.</summary>
    public const uint MinEpochsAhead = 4_096;

    /// <summary>Gets an upper bound of the epochs of a partition's versions.</summary>
    public uint LastEpochOf(GroupPartition partition) => Math.Max(partition.LastEpoch, EpochOf(partition) + EpochsAhead);

    /// <summary>
    /// Gets the labels that a member needs in order to hold a replica. Older releases cannot read a row with labels, so they are written
    /// only when all members support them (partitions.md §8).
    /// </summary>
    public IReadOnlyList<Label> Labels { get; init; } = [];

    /// <summary>Gets whether keyed primitives, such as maps, are spread over all partitions by their keys (keys.md §1).</summary>
    public bool IsByKey { get; init; }

    /// <summary>Gets the keys that a partition of this group holds.</summary>
    public KeyShare ShareOf(GroupPartition partition) =>
        IsByKey ? new(Partitions.TakeWhile(p => p.Number != partition.Number).Count(), PartitionCount) : default;

    /// <summary>Writes the optional fields that end both a row and the arguments of <see cref="GroupOperation.Create"/>.</summary>
    public static void WriteOptions(ByteWriter w, IReadOnlyList<Label> labels, bool isByKey)
    {
        if (labels.Count > 0 || isByKey)
            Wire.Labels.Write(w, labels);
        if (isByKey)
            w.Bool(true);
    }

    /// <summary>Reads the arguments of <see cref="GroupOperation.Create"/> without validating them.</summary>
    /// <returns>The wanted group with epoch 0, or <see langword="null"/> if the arguments are malformed.</returns>
    public static GroupRow? ReadCreate(ref ByteReader r)
    {
        var wanted = new GroupRow
        {
            Name = r.Text(),
            Protocol = r.Text().ToLowerInvariant(),
            PartitionCount = r.Int32(),
            Replicas = r.Int32(),
            Storage = r.AtEnd ? Disk : r.Text().ToLowerInvariant(),
            IsAsynchronous = !r.AtEnd && r.Bool(),
            State = GroupState.Wanted,
            Epoch = 0,
        };
        var labels = r.AtEnd ? [] : Wire.Labels.Read(ref r);
        bool isByKey = !r.AtEnd && r.Bool();
        return r.Failed || labels is null ? null : wanted with { Labels = labels, IsByKey = isByKey };
    }

    /// <summary>Determines whether the arguments of <see cref="GroupOperation.Create"/> end with labels.</summary>
    public static bool NamesLabels(ReadOnlySpan<byte> create)
    {
        var r = new ByteReader(create);
        r.Sized();
        r.Sized();
        r.Bytes(2 * sizeof(int));
        r.Sized();
        r.Bool();
        return r.Ok && !r.AtEnd;
    }

    /// <summary>Gets whether an operator has requested that the replicas be spread evenly.</summary>
    public bool Balances { get; init; }

    /// <summary>
    /// Gets the hash slot of a name: the upper ten bits of the CRC-32C of its UTF-8 prefix before the first colon, or of the entire name.
    /// Names with the same prefix therefore share a partition (partitions.md §1). All clients must compute the same value.
    /// </summary>
    public static int SlotOf(ReadOnlySpan<byte> name)
    {
        int colon = name.IndexOf((byte)':');
        return SlotOfBytes(colon > 0 ? name[..colon] : name);
    }

    public static int SlotOfBytes(ReadOnlySpan<byte> bytes) => (int)(Crc32C.Of(bytes) >> 22);

    /// <summary>Gets the lowest slot of the partition with this zero-based index.</summary>
    public static int FirstSlotOf(int index, int partitions) => (index * Slots + partitions - 1) / partitions;

    /// <summary>Gets the zero-based index of the partition that owns a slot.</summary>
    public static int PartitionOf(int slot, int partitions) => slot * partitions / Slots;

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.Text(Name);
        w.Byte((byte)State);
        w.Text(Protocol);
        w.Int32(PartitionCount);
        w.Int32(Replicas);
        w.UInt32(Epoch);
        w.Text(Trouble);
        w.Int32(Partitions.Count);
        foreach (var p in Partitions)
            p.Write(w);
        w.Sized([.. Drained]);
        w.Bool(Balances);
        if (Storage != Disk || IsAsynchronous || IsForced || Labels.Count > 0 || IsByKey || Partitions.Any(static p => p.HasLifecycle))
        {
            w.Text(Storage);
            foreach (var p in Partitions)
                p.WriteLifecycle(w);
            w.Bool(IsAsynchronous);
            w.Bool(IsForced);
        }
        WriteOptions(w, Labels, IsByKey);
        return w.Written.ToArray();
    }

    /// <summary>Decodes a row, or returns null if the bytes are malformed.</summary>
    public static GroupRow? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var row = new GroupRow
        {
            Name = r.Text(),
            State = (GroupState)r.Byte(),
            Protocol = r.Text(),
            PartitionCount = r.Int32(),
            Replicas = r.Int32(),
            Epoch = r.UInt32(),
            Trouble = r.Text(),
        };
        var partitions = new GroupPartition[r.Count(32)];
        for (int i = 0; i < partitions.Length; i++)
        {
            if (GroupPartition.Read(ref r) is not { } partition)
                return null;
            partitions[i] = partition;
        }
        row = row with { Partitions = partitions, Drained = r.Sized().ToArray(), Balances = r.Bool() };
        if (!r.AtEnd)
        {
            row = row with { Storage = r.Text() };
            for (int i = 0; i < partitions.Length; i++)
                partitions[i] = partitions[i].WithLifecycle(ref r);
            row = row with { IsAsynchronous = r.Bool(), IsForced = r.Bool() };
        }
        if (!r.AtEnd)
        {
            if (Wire.Labels.Read(ref r) is not { } labels)
                return null;
            row = row with { Labels = labels, IsByKey = !r.AtEnd && r.Bool() };
        }
        return r.Ok && r.AtEnd ? row : null;
    }
}
