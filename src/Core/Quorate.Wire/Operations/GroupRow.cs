namespace Quorate.Wire;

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

    /// <summary>The protocol without partitions, in which every member holds all data (src/Core/Quorate.Primitives/Convergent).</summary>
    public const string Gossip = "gossip";

    // The levels of Storage.
    public const string Disk = "disk";
    public const string Mapped = "mapped";
    public const string Memory = "memory";

    /// <summary><see cref="CatalogName"/> as UTF-8.</summary>
    public static ReadOnlySpan<byte> CatalogKey => "groups"u8;

    // The maximum number of partitions per group, and the number of hash slots that map names to partitions.
    public const int MaxPartitions = 256;
    public const int Slots = 1024;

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
