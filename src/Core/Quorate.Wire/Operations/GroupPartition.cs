namespace Quorate.Wire;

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
        ReadOnlySpan<byte> coming = r.Sized();
        ReadOnlySpan<byte> going = r.Sized();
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
