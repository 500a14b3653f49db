namespace Quorate.Wire;

/// <summary>
/// Operations on the catalogue of partition groups (partitions.md §3, §4). It is one primitive of the root's space, and its name is
/// <see cref="GroupRow.CatalogueName"/>. Clients say the first three and Balance, members the others. What is not allowed is answered
/// Invalid, with a Text that says what to do, and changes nothing. A command that changes nothing leaves all versions as they are.
/// </summary>
internal enum GroupOperation : byte
{
    /// <summary>
    /// Text group; Text protocol; Int32 partitions; Int32 replicas (0: three, or as many as there are members); Text storage
    /// (<see cref="GroupRow.Storage"/>); Bool <see cref="GroupRow.IsAsynchronous"/>; if there are any, <see cref="GroupRow.Labels"/>.
    /// Answer: Done, Int64 the version at which it was made.
    /// </summary>
    Create = 1,

    /// <summary>
    /// Text group, as it was written when it was made; Bool by force (not written: no): partitions end, too, that have lost most of their
    /// members for good. Answer: Done; No when there is none. A group that never served is gone at once, since nobody can hold anything in
    /// it.
    /// </summary>
    Delete = 2,

    /// <summary>
    /// A read. Text group; empty: all. Answer: Done, Int32 a count, and so often Sized <see cref="GroupRow"/>, in order of their names.
    /// </summary>
    Read = 3,

    /// <summary>
    /// Of whoever leads the root. Text group; Int64 the version of its row that was planned from (<see cref="GroupRow.Version"/>); Int32 a
    /// count, and so often Sized configuration of a partition, and behind a count of 0 Text why no plan is possible. Maybe Int32 above all
    /// numbers that members hold and the catalogue does not know. Each partition gets a number that was never used; those of an offer that
    /// this one replaces are gone. Answer: Done; No when the row has changed.
    /// </summary>
    Offer = 4,

    /// <summary>
    /// Of a member: it has written down that it will hold this partition. Int32 partition; Byte member; UInt64 directory. When all members
    /// of all partitions of the group have, it is listed. Answer: Done; No when it counts for nothing: the offer was replaced or its
    /// group deleted, or the partition's configuration does not name this member with this directory.
    /// </summary>
    Ready = 5,

    /// <summary>
    /// Of a member: its replica is over, and it never begins again. As for Ready, then UInt32 an epoch above all of it. Answer: as for
    /// Ready; Done, too, for a partition that is gone already.
    /// </summary>
    Over = 6,

    /// <summary>
    /// Of whoever leads the root: nobody can hold anything in this group any more. Text group; Int64 version as for Offer. A majority of
    /// each partition's voters must have said Over. Answer: Done; No when the row has changed, or there is none.
    /// </summary>
    Forget = 7,

    /// <summary>
    /// Of a member, or of whoever leads the root: a change of the row that says who is primary. Int32 partition; Sized request
    /// (<see cref="IViewRules"/>). Answer: Done when there is a new row, else No.
    /// </summary>
    View = 8,

    /// <summary>
    /// Of whoever leads the root: a replica moves. Int32 partition; Int64 version of its group's row as for Offer; Sized configuration with
    /// the one that is to come; Byte the one that is to go. An empty configuration calls a move off: the one that was to come goes again.
    /// From <see cref="RulesLevel.V1"/> on, member 0 as the one to go adds a replica, and an empty configuration with a member that holds
    /// the partition removes one.
    /// Answer: Done; No when the row has changed, or there is none.
    /// </summary>
    Move = 9,

    /// <summary>
    /// Of whoever leads a partition: this configuration is committed in its log. Int32 partition; Int32 the number of the move that it
    /// knows (<see cref="GroupPartition.Moves"/>); Int64 its position there; Sized configuration. It counts when it is as the row wants it,
    /// and newer than what is known; then a move is over, and whoever it took out ends his replica. Answer: Done; No when it does not
    /// count.
    /// </summary>
    Moved = 10,

    /// <summary>
    /// Of a member: its replica is in no configuration that the catalogue knows. As for Ready. Answer: Done when it is to end; No when it
    /// is wanted, or there is no such partition.
    /// </summary>
    Stray = 11,

    /// <summary>
    /// An operator's word at a member. Byte member; Bool: all its replicas are to move to others, and it gets none; or it may have some
    /// again. Answer: Done.
    /// </summary>
    Drain = 12,

    /// <summary>
    /// An operator's word at a member, and of whoever leads the root when it is done. Bool: replicas are to move until all members have
    /// about as many. Answer: Done.
    /// </summary>
    Balance = 13,

    /// <summary>
    /// Of whoever leads the root: why moves do not get on. Text group; Int64 version as for Offer; Text why, empty when nothing is wrong.
    /// Answer: Done; No when the row has changed, or there is none.
    /// </summary>
    Explain = 14,

    /// <summary>
    /// Of whoever leads the root: this partition cannot go on, since its members forgot it (partitions.md §4.6).
    /// Int32 partition; Int64 version as for Offer. It ends as if its group was deleted. Answer: Done; No when the row has changed, or
    /// somebody can go on.
    /// </summary>
    Lost = 15,

    /// <summary>
    /// Of whoever leads the root: nobody can hold anything any more in a partition that was lost. Int32 partition; Int64 version as for
    /// Offer; Sized configuration; maybe Int32 as for Offer. The same slots get a new partition, which is offered to these members. Said
    /// again when that is stuck. Answer: Done; No when the row has changed.
    /// </summary>
    Renew = 16,

    /// <summary>
    /// Of whoever leads a partition: it will soon have named all epochs that are known to be its own. Int32 partition; UInt32 the
    /// present one. Answer: Done; No when that is no news.
    /// </summary>
    Epoch = 17,

    /// <summary>
    /// An operator's word: nobody who has everything of a primary-backup partition comes back, and this member goes on without what it
    /// lacks. Text group; Int32 partition; Byte member. Answer: Done.
    /// </summary>
    Promote = 18,

    /// <summary>
    /// Of `quorate recover`, before there is a log: a new cluster begins with what was left of another one. First with an empty Text:
    /// Int32 so many numbers of partitions are left out, UInt32 the highest epoch of what is left, UInt32 so many epochs are left out.
    /// Then for each group: Text group; Int32 a count, and so often what goes on with its state: Int32 partition, Sized configuration,
    /// UInt64 a term above all of it. What is not named begins again, empty. Answer: Done; No when there is no such group.
    /// </summary>
    BeginAnew = 19,

    /// <summary>
    /// Of whoever leads the root: too few members are there to end a partition of a group that was deleted by force. Int32 partition; Int64
    /// version as for Offer. All are taken to have ended it. Answer: Done; No when the row has changed, or there is none.
    /// </summary>
    Abandon = 20,

    /// <summary>
    /// Sets <see cref="GroupRow.Replicas"/>; the root's leader then adds or removes replicas. It needs <see cref="RulesLevel.V1"/>.
    /// Text group; Int32 replicas (0: the default). Answer: Done.
    /// </summary>
    SetReplicas = 21,
}

internal enum GroupState : byte
{
    /// <summary>It has no partitions yet.</summary>
    Wanted = 1,

    /// <summary>Its members write down that they will hold it.</summary>
    Offered = 2,

    /// <summary>It serves.</summary>
    Listed = 3,

    /// <summary>It was deleted, and its name is not free before its clients know.</summary>
    Leaving = 4,
}

/// <summary>A partition of a group.</summary>
/// <param name="Number">Unique for ever.</param>
/// <param name="Formed">Its first configuration: for its log what stands at index 0 (partitions.md §4.2).</param>
/// <param name="Said">The members that have said Ready; once the group is leaving, Over.</param>
internal sealed record GroupPartition(int Number, ClusterConfiguration Formed, IReadOnlyList<byte> Said)
{
    /// <summary>Who holds it, by the newest word of whoever leads it.</summary>
    public ClusterConfiguration Present { get; init; } = Formed;

    /// <summary>Where <see cref="Present"/> stands in the partition's log.</summary>
    public long PresentAt { get; init; }

    /// <summary>Moves of its replicas that there were, those that were called off counted twice.</summary>
    public int Moves { get; init; }

    /// <summary>It is to get a replica, and has no vote before the partition's leader gives it one.</summary>
    public ConfiguredMember? Coming { get; init; }

    /// <summary>It gives its replica up after the one that comes. It is alone if a move was called off or the group shrinks.</summary>
    public ConfiguredMember? Going { get; init; }

    /// <summary>
    /// Gets the directory ids that have given the partition up. An id never returns, because its votes are forgotten: a member takes
    /// the partition back under the next id (<see cref="DirectoryOf"/>).
    /// </summary>
    public IReadOnlyList<(ReplicaId Id, ulong Directory)> Left { get; init; } = [];

    /// <summary>Where it is in its life while its group is listed. Only one that its members forgot is not listed then.</summary>
    public GroupState State { get; init; } = GroupState.Listed;

    /// <summary>Members that said Over with another directory than the one that is known: what that had kept in memory is gone.</summary>
    public IReadOnlyList<byte> Emptied { get; init; } = [];

    /// <summary>Its versions begin in this epoch; 0: in that of its group.</summary>
    public uint Epoch { get; init; }

    /// <summary>
    /// Its versions are of no later epoch. When all its replicas are gone nobody could tell any more how far they were.
    /// </summary>
    public uint LastEpoch { get; init; }

    public GroupState StateIn(GroupRow group) => group.State == GroupState.Listed ? State : group.State;

    public bool IsMoving => Coming is not null || Going is not null;

    /// <summary>Who holds it when nothing moves any more.</summary>
    public ClusterConfiguration Wanted
    {
        get
        {
            var wanted = Going is null ? Present : Present.Without(Going.Id);
            return Coming is null ? wanted : wanted.With(Coming);
        }
    }

    /// <summary>
    /// This configuration is what a move was to lead to. Who votes again with another directory may still be on his way back; whoever came
    /// must vote, with the directory that was chosen.
    /// </summary>
    public bool IsSettledBy(ClusterConfiguration configuration)
    {
        var wanted = Wanted;
        if (configuration.Members.Length != wanted.Members.Length) return false;
        foreach (var m in configuration.Members)
            if (wanted.Find(m.Id) is null || m is { Voter: false, Returning: false }) return false;
        return Coming is null || configuration.IsVoter(Coming.Id, Coming.Directory);
    }

    /// <summary>It ends a move, or somebody votes with another directory than it is known.</summary>
    public bool IsNews(ClusterConfiguration configuration)
    {
        if (IsMoving) return true;
        foreach (var m in configuration.Members)
            if (Present.Find(m.Id) is not { } known || (known.Directory, known.Voter) != (m.Directory, m.Voter)) return true;
        return false;
    }

    /// <summary>This member holds it, or is to.</summary>
    public bool Names(ReplicaId id) => Present.Find(id) is not null || Coming?.Id == id || Going?.Id == id;

    /// <summary>The same, with this very directory.</summary>
    public bool Names(ReplicaId id, ulong directory) => Present.Names(id, directory)
        || (Coming is { } coming && (coming.Id, coming.Directory) == (id, directory))
        || (Going is { } going && (going.Id, going.Directory) == (id, directory));

    /// <summary>Most voters have said it, whichever configuration its log has by now: a move may be anywhere between two.</summary>
    public bool MostHaveSaid
    {
        get
        {
            if (!MostSaid(Present)) return false;
            if (!IsMoving) return true;
            var all = Going is null ? Present : Present.With(Going);
            return MostSaid(Wanted) && MostSaid(Coming is null ? all : all.With(Coming));
        }
    }

    /// <summary>
    /// Nobody can confirm anything in it any more. Where members come back without their data, a majority of what the catalogue knows is
    /// not enough: the last one may have become the only voter meanwhile. Then all must have said it.
    /// </summary>
    public bool IsLeft
    {
        get
        {
            if (MostHaveSaid) return true;
            foreach (var m in Present.Members)
                if (!HasSaidOver(m.Id)) return false;
            return (Coming is null || HasSaidOver(Coming.Id)) && (Going is null || HasSaidOver(Going.Id));
        }
    }

    public bool HasSaidOver(ReplicaId id) => Said.Contains(id.Value) || Emptied.Contains(id.Value);

    private bool MostSaid(ClusterConfiguration configuration) =>
        configuration.Members.Count(m => m.Voter && Said.Contains(m.Id.Value)) > configuration.VoterCount / 2;

    public bool HasLeft(ReplicaId id, ulong directory)
    {
        foreach (var left in Left)
            if (left == (id, directory)) return true;
        return false;
    }

    /// <summary>Gets the directory id under which a member holds this partition, or would hold it (partitions.md §4.3).</summary>
    /// <param name="id">The member.</param>
    /// <param name="directory">The id of its store. Each time the member gives the partition up, the next higher id takes over.</param>
    public ulong DirectoryOf(ReplicaId id, ulong directory)
    {
        while (HasLeft(id, directory)) directory++;
        return directory;
    }

    internal void Write(ByteWriter w)
    {
        w.Int32(Number);
        w.Sized(Formed.Encode());
        w.Sized([.. Said]);
        w.Int32(Moves);
        w.Int64(PresentAt);
        w.Sized(PresentAt == 0 ? [] : Present.Encode());
        w.Sized(Coming is null ? [] : new ClusterConfiguration([Coming]).Encode());
        w.Sized(Going is null ? [] : new ClusterConfiguration([Going]).Encode());
        w.Int32(Left.Count);
        foreach (var (id, directory) in Left)
        {
            w.Byte(id.Value);
            w.UInt64(directory);
        }
    }

    /// <summary>It has something that <see cref="WriteLife"/> writes.</summary>
    internal bool HasLife => State != GroupState.Listed || Emptied.Count > 0 || Epoch != 0 || LastEpoch != 0;

    /// <summary>It ends, and there is nobody any more who could say so.</summary>
    public GroupPartition Abandoned => this with
    {
        State = GroupState.Leaving, Said = [],
        Emptied = [.. Present.Members.Append(Coming).Append(Going).OfType<ConfiguredMember>().Select(static m => m.Id.Value).Distinct()],
    };

    internal void WriteLife(ByteWriter w)
    {
        w.Byte((byte)State);
        w.Sized([.. Emptied]);
        w.UInt32(Epoch);
        w.UInt32(LastEpoch);
    }

    internal GroupPartition WithLife(ref ByteReader r) =>
        this with { State = (GroupState)r.Byte(), Emptied = r.Sized().ToArray(), Epoch = r.UInt32(), LastEpoch = r.UInt32() };

    /// <summary>Null when the bytes are none.</summary>
    internal static GroupPartition? Read(ref ByteReader r)
    {
        int number = r.Int32();
        var formed = ClusterConfiguration.Decode(r.Sized());
        byte[] said = r.Sized().ToArray();
        int moves = r.Int32();
        long at = r.Int64();
        var present = r.Sized();
        ReadOnlySpan<byte> coming = r.Sized(), going = r.Sized();
        var left = new (ReplicaId, ulong)[r.Count(9)];
        for (int i = 0; i < left.Length; i++) left[i] = (new ReplicaId(r.Byte()), r.UInt64());
        if (r.Failed || formed is null || (at == 0 ? formed : ClusterConfiguration.Decode(present)) is not { } now) return null;
        return new GroupPartition(number, formed, said)
        {
            Present = now, PresentAt = at, Moves = moves, Coming = One(coming), Going = One(going), Left = left,
        };
    }

    private static ConfiguredMember? One(ReadOnlySpan<byte> configuration) =>
        ClusterConfiguration.Decode(configuration) is { Members: [var member] } ? member : null;
}

/// <summary>A group as the catalogue has it.</summary>
internal sealed record GroupRow
{
    public const string CatalogueName = "groups";

    /// <summary>
    /// The name for which <see cref="GroupOperation.Read"/> returns all groups with the trouble that the member sees. No group can have
    /// it, so an older member returns none.
    /// </summary>
    public const string AllWithHealth = "*";

    /// <summary>The protocol whose partitions have a row of their own in the catalogue.</summary>
    public const string PrimaryBackup = "primary-backup";

    private const string MultiPaxos = "multi-paxos";

    /// <summary>It has no partitions: every member has all of it (src/Quorate.Primitives/Convergent).</summary>
    public const string Gossip = "gossip";

    /// <summary>The levels of <see cref="Storage"/>.</summary>
    public const string Disk = "disk", Mapped = "mapped", Memory = "memory";

    /// <summary><see cref="CatalogueName"/> as UTF-8.</summary>
    public static ReadOnlySpan<byte> CatalogueKey => "groups"u8;

    /// <summary>Partitions of one group, and slots between names and partitions.</summary>
    public const int MostPartitions = 64, Slots = 1024;

    public const int MostNameBytes = 64;

    /// <summary>Where nobody says something else.</summary>
    public const int UsualPartitions = 8;
    public const string UsualProtocol = "raft";

    /// <summary>Groups of a cluster, those that are wanted or leaving included: more than its members could serve.</summary>
    public const int MostGroups = 1024;

    public const int MostReplicas = Limits.MaxVoters;

    /// <summary>The number of replicas of a group whose <see cref="Replicas"/> is 0, if the cluster has that many members.</summary>
    public const int DefaultReplicas = 3;

    /// <summary>The group that every client has without asking: the root's own space.</summary>
    public const string DefaultName = "default";

    /// <summary>Of the row in which the catalogue has it: no part of its bytes, and 0 at clients.</summary>
    public long Version { get; init; }

    public required string Name { get; init; }
    public required GroupState State { get; init; }

    /// <summary>As in settings.</summary>
    public required string Protocol { get; init; }
    public required int PartitionCount { get; init; }

    /// <summary>
    /// Gets the number of replicas that the operator asked for, or 0 for the default: <see cref="DefaultReplicas"/>, or as many as the
    /// cluster has members. The actual replicas of a partition are <see cref="GroupPartition.Present"/>.
    /// </summary>
    public required int Replicas { get; init; }

    /// <summary>Gets a value indicating whether the operator explicitly asked for one replica.</summary>
    public bool IsSingleCopyByRequest => Replicas == 1;

    /// <summary>Where its members keep it (storage.md §5): where they keep everything else, or where less survives.</summary>
    public string Storage { get; init; } = Disk;

    /// <summary>Its members may come back without it, and it begins anew when too many did (partitions.md §4.6).</summary>
    public bool IsForgetful => Storage != Disk;

    /// <summary>
    /// Of primary-backup: a primary answers when its own disk has it, and what its backups lack when it dies is lost.
    /// </summary>
    public bool IsAsynchronous { get; init; }

    /// <summary>Its partitions' versions begin in this epoch: above all that an earlier group of this name has given out.</summary>
    public required uint Epoch { get; init; }

    /// <summary>Why it does not get on; empty when nothing is wrong.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>None while it is wanted.</summary>
    public IReadOnlyList<GroupPartition> Partitions { get; init; } = [];

    /// <summary>Members that are to hold nothing of it, by an operator's word.</summary>
    public IReadOnlyList<byte> Drained { get; init; } = [];

    /// <summary>It was deleted by force: nobody waits for members that are gone for good.</summary>
    public bool IsForced { get; init; }

    /// <summary>In which epoch the versions of this partition begin.</summary>
    public uint EpochOf(GroupPartition partition) => Math.Max(Epoch, partition.Epoch);

    /// <summary>
    /// Epochs that a partition uses before its leader says so. Each change of leaders takes one; where an epoch is a ballot, with its
    /// owner in the low byte, it takes 256. When all replicas are gone nobody can say how many there were. There are few to give away:
    /// JSON's readers see versions exactly up to epoch 2^21.
    /// </summary>
    public uint EpochsAhead => Protocol == MultiPaxos ? 65_536u : FewestEpochsAhead;

    /// <summary>The smallest value of <see cref="EpochsAhead"/>. A partition that replaces a lost one begins above this epoch.</summary>
    public const uint FewestEpochsAhead = 4_096;

    /// <summary>No version of this partition is of a later epoch.</summary>
    public uint LastEpochOf(GroupPartition partition) => Math.Max(partition.LastEpoch, EpochOf(partition) + EpochsAhead);

    /// <summary>
    /// Only members that have these hold it. A release without labels cannot read a row that has some: so they are written when all
    /// members know them (partitions.md §8).
    /// </summary>
    public IReadOnlyList<Label> Labels { get; init; } = [];

    /// <summary>Reads the arguments of <see cref="GroupOperation.Create"/> without validating them.</summary>
    /// <returns>The wanted group with epoch 0, or <see langword="null"/> if the arguments are malformed.</returns>
    public static GroupRow? ReadCreate(ref ByteReader r)
    {
        var wanted = new GroupRow
        {
            Name = r.Text(), Protocol = r.Text().ToLowerInvariant(), PartitionCount = r.Int32(), Replicas = r.Int32(),
            Storage = r.AtEnd ? Disk : r.Text().ToLowerInvariant(), IsAsynchronous = !r.AtEnd && r.Bool(),
            State = GroupState.Wanted, Epoch = 0,
        };
        var labels = r.AtEnd ? [] : Wire.Labels.Read(ref r);
        return r.Failed || labels is null ? null : wanted with { Labels = labels };
    }

    /// <summary>What <see cref="GroupOperation.Create"/> says has labels behind everything else.</summary>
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

    /// <summary>An operator wants its replicas spread evenly.</summary>
    public bool Balances { get; init; }

    /// <summary>
    /// Where a name lives: names with the same word before a colon are together (partitions.md §1). Clients, also in other languages,
    /// compute the same: CRC-32C of the word as UTF-8, its upper ten bits.
    /// </summary>
    public static int SlotOf(ReadOnlySpan<byte> name)
    {
        int colon = name.IndexOf((byte)':');
        return (int)(Crc32C.Of(colon > 0 ? name[..colon] : name) >> 22);
    }

    /// <summary>Which of a group's partitions has a slot, counted from 0.</summary>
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
        foreach (var p in Partitions) p.Write(w);
        w.Sized([.. Drained]);
        w.Bool(Balances);
        if (Storage != Disk || IsAsynchronous || IsForced || Labels.Count > 0 || Partitions.Any(static p => p.HasLife))
        {
            w.Text(Storage);
            foreach (var p in Partitions) p.WriteLife(w);
            w.Bool(IsAsynchronous);
            w.Bool(IsForced);
        }
        if (Labels.Count > 0) Wire.Labels.Write(w, Labels);
        return w.Written.ToArray();
    }

    /// <summary>Null when the bytes are none.</summary>
    public static GroupRow? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var row = new GroupRow
        {
            Name = r.Text(), State = (GroupState)r.Byte(), Protocol = r.Text(), PartitionCount = r.Int32(), Replicas = r.Int32(),
            Epoch = r.UInt32(), Trouble = r.Text(),
        };
        var partitions = new GroupPartition[r.Count(32)];
        for (int i = 0; i < partitions.Length; i++)
        {
            if (GroupPartition.Read(ref r) is not { } partition) return null;
            partitions[i] = partition;
        }
        row = row with { Partitions = partitions, Drained = r.Sized().ToArray(), Balances = r.Bool() };
        if (!r.AtEnd)
        {
            row = row with { Storage = r.Text() };
            for (int i = 0; i < partitions.Length; i++) partitions[i] = partitions[i].WithLife(ref r);
            row = row with { IsAsynchronous = r.Bool(), IsForced = r.Bool() };
        }
        if (!r.AtEnd)
        {
            if (Wire.Labels.Read(ref r) is not { } labels) return null;
            row = row with { Labels = labels };
        }
        return r.Ok && r.AtEnd ? row : null;
    }
}
