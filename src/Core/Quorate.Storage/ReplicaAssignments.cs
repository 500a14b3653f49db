namespace Quorate.Storage;

/// <summary>The lifecycle state of a replica assignment.</summary>
internal enum AssignmentState : byte
{
    /// <summary>The assignment is recorded, but the partition is not known to have started.</summary>
    Offered = 1,

    /// <summary>The replica has started, and resumes after each restart without consulting the catalog.</summary>
    Begun = 2,

    /// <summary>The replica was given up. This incarnation never starts again, and recovery ignores its records.</summary>
    Over = 3,
}

/// <summary>The assignment of a replica, other than the root's, to this directory (partitions.md §4).</summary>
/// <param name="Partition">The partition's number, which is never reused.</param>
/// <param name="State">The state of the assignment.</param>
/// <param name="Group">The group's name.</param>
/// <param name="Protocol">The protocol's name, as in the settings.</param>
/// <param name="Epoch">The epoch in which its versions start.</param>
/// <param name="Formed">The initial configuration, at index 0 of its log. A replica that has lost it must not vote.</param>
internal sealed record ReplicaAssignment(
    int Partition,
    AssignmentState State,
    string Group,
    string Protocol,
    uint Epoch,
    ClusterConfiguration Formed
)
{
    /// <summary>Gets the value of <see cref="StorageOptions.EntriesAreVotes"/> for its log.</summary>
    public bool EntriesAreVotes { get; init; }

    /// <summary>Gets the keys that the partition holds, so that it can check them without the catalog.</summary>
    public KeyShare Keys { get; init; }

    /// <summary>Gets how often this store gave the partition up before. The replica adds it to the store's directory id.</summary>
    public uint Incarnation { get; init; }

    /// <summary>Gets the first journal batch that can hold records of this incarnation.</summary>
    public ulong FirstBatch { get; init; }

    /// <summary>Gets the incarnation that a replica's directory id stands for; null if the id belongs to another store.</summary>
    public static uint? IncarnationOf(ulong replica, ulong store) => replica - store < 1 << 24 ? (uint)(replica - store) : null;
}

/// <summary>All replica assignments of a directory, stored in one small file that is replaced atomically.</summary>
internal sealed class ReplicaAssignments
{
    private const ulong Magic = 0x3154_4145_5352_5551; // "QURSEAT1"
    private readonly SortedDictionary<int, ReplicaAssignment> _assignments = [];

    public IReadOnlyCollection<ReplicaAssignment> All => _assignments.Values;

    /// <summary>Gets the number of changes.</summary>
    public long Version { get; private set; }

    /// <summary>Gets the latest version that is durable.</summary>
    public long Saved { get; internal set; }

    public ReplicaAssignment? Find(int partition) => _assignments.GetValueOrDefault(partition);

    /// <summary>Adds or replaces an assignment. It is durable once <see cref="Saved"/> reaches the returned version.</summary>
    public long Set(ReplicaAssignment assignment)
    {
        _assignments[assignment.Partition] = assignment;
        return ++Version;
    }

    /// <summary>Takes over the active assignments of a former directory whose journal is lost, and saves them before a replica starts.</summary>
    internal void TakeFrom(ReplicaAssignments former, IDisk disk, string folder)
    {
        foreach (var assignment in former.All)
            if (assignment.State != AssignmentState.Over)
                Set(assignment with { Incarnation = 0, FirstBatch = 0 });
        if (Saved < Version)
            new SaveAssignmentsWork(folder, Encode(), Version).Run(disk);
        Saved = Version;
    }

    internal bool IsOver(int partition) => Find(partition & ~PartitionLog.RecordsBit) is { State: AssignmentState.Over };

    /// <summary>Determines whether a partition's records in this batch belong to a replica that has ended.</summary>
    internal bool IsObsolete(int partition, ulong batch)
    {
        Mutants.Swap(Mutant.FormerIncarnationRead, ref batch, ulong.MaxValue);
        return IsOver(partition) || batch < Find(partition)?.FirstBatch;
    }

    internal byte[] Encode()
    {
        var w = new ByteWriter(1024);
        w.UInt64(Magic);
        w.Int32(_assignments.Count);
        foreach (var s in _assignments.Values)
        {
            w.Int32(s.Partition);
            w.Byte((byte)s.State);
            w.Text(s.Group);
            w.Text(s.Protocol);
            w.UInt32(s.Epoch);
            w.Bool(s.EntriesAreVotes);
            w.Sized(s.State == AssignmentState.Over ? ClusterConfiguration.None.Encode() : s.Formed.Encode());
        }
        foreach (var s in _assignments.Values.Where(static s => s.Incarnation > 0)) // without any, the file keeps its first format
        {
            w.Int32(s.Partition);
            w.UInt32(s.Incarnation);
            w.UInt64(s.FirstBatch);
        }
        foreach (var s in _assignments.Values.Where(static s => s.Keys.IsByKey))
        {
            w.Int32(-s.Partition); // the sign distinguishes this record from that of an incarnation
            w.Int32(s.Keys.Index);
            w.Int32(s.Keys.Partitions);
        }
        w.UInt32(Crc32C.Of(w.Written));
        return w.Written.ToArray();
    }

    /// <summary>
    /// Loads the file. Throws <see cref="StorageRefusal"/> if it is damaged, because the member then cannot know which partitions it may
    /// serve.
    /// </summary>
    internal static ReplicaAssignments Load(IDisk disk, string path)
    {
        var assignments = new ReplicaAssignments();
        if (!disk.Exists(path))
            return assignments;
        using var file = disk.Open(path, create: false);
        var bytes = new byte[file.Length];
        int length = file.Read(0, bytes);
        if (length < 16 || !assignments.Decode(bytes.AsSpan(0, length)))
            throw Refusal(path, "damaged");
        return assignments;
    }

    internal static StorageRefusal Refusal(string path, string state) =>
        new($"{path}, the list of this member's partitions, is {state}. {StorageRefusal.RestoreOrMoveAway}");

    private bool Decode(ReadOnlySpan<byte> bytes)
    {
        if (Crc32C.Of(bytes[..^4]) != System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]))
            return false;
        var r = new ByteReader(bytes[..^4]);
        if (r.UInt64() != Magic)
            return false;
        for (int left = r.Count(19); left > 0; left--)
        {
            int partition = r.Int32();
            var state = (AssignmentState)r.Byte();
            string group = r.Text(),
                protocol = r.Text();
            uint epoch = r.UInt32();
            bool votes = r.Bool();
            if (ClusterConfiguration.Decode(r.Sized()) is not { } formed)
                return false;
            _assignments[partition] = new ReplicaAssignment(partition, state, group, protocol, epoch, formed) { EntriesAreVotes = votes };
        }
        while (r.Ok && !r.AtEnd)
        {
            int number = r.Int32();
            if (Find(number < 0 ? -number : number) is not { } assignment)
                return false;
            _assignments[assignment.Partition] =
                number < 0
                    ? assignment with
                    {
                        Keys = new(r.Int32(), r.Int32()),
                    }
                    : assignment with
                    {
                        Incarnation = r.UInt32(),
                        FirstBatch = r.UInt64(),
                    };
        }
        return r.Ok;
    }
}

/// <summary>Writes one version of the replica assignments.</summary>
internal sealed class SaveAssignmentsWork(string folder, byte[] bytes, long version)
    : ReplaceFileWork(folder, StorePaths.Assignments(folder), bytes)
{
    public long Version { get; } = version;
}
