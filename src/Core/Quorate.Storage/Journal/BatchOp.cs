namespace Quorate.Storage;

/// <summary>The kinds of record in a batch header. Values 1 to 9 match <see cref="PersistKind"/> (storage.md §1.4).</summary>
internal enum OpKind : byte
{
    Promise = 1,
    Append = 2,
    Put = 3,
    Stamp = 4,
    Cut = 5,
    Stage = 6,
    Switch = 7,
    LogBegin = 8,
    Moved = 9,

    /// <summary>A configuration entry, repeated in the header so that it survives damage to the entry (§2.4).</summary>
    Configuration = 10,

    /// <summary>A partition's metadata in an opening (§1.5). Its configurations and mark follow as separate records.</summary>
    Facts = 11,

    /// <summary>The list of damaged entries that are left.</summary>
    Mark = 12,
}

/// <summary>One record of a batch header. Its kind determines which fields are valid.</summary>
internal struct BatchOp
{
    public int Partition;
    public OpKind Kind;
    public bool Flag; // Switch: keeps the tail. Moved: a staged run. Cut: applies to the staged entries
    public long First,
        Last; // Cut: everything from First on. Configuration: First is its index. LogBegin: First is the index
    public ulong Term;
    public int Offset,
        Length; // the run's bytes in the batch's region
    public uint Checksum; // CRC-32C of them
    public Promise Promise;
    public SnapshotIdentity Snapshot; // Switch; LogBegin and Facts: the snapshot at the start of the log
    public SnapshotIdentity Installed; // Facts: the last snapshot that a switch adopted
    public ClusterConfiguration? Configuration;
    public DamagedEntry[]? Mark;

    public readonly bool HasBytes => Kind is OpKind.Append or OpKind.Put or OpKind.Stage or OpKind.Moved;

    public static BatchOp Of(int partition, ConfigurationAt at) =>
        new()
        {
            Partition = partition,
            Kind = OpKind.Configuration,
            First = at.Index,
            Configuration = at.Configuration,
        };

    public static BatchOp Cut(long first, bool staged = false) =>
        new()
        {
            Kind = OpKind.Cut,
            Flag = staged,
            First = first,
        };

    public static BatchOp Stamp(long first, long last, ulong term) =>
        new()
        {
            Kind = OpKind.Stamp,
            First = first,
            Last = last,
            Term = term,
        };

    public static BatchOp Switch(in SnapshotIdentity snapshot, bool keepTail) =>
        new()
        {
            Kind = OpKind.Switch,
            Flag = keepTail,
            Snapshot = snapshot,
        };

    public static BatchOp LogBegin(long index, ulong term, in SnapshotIdentity snapshot) =>
        new()
        {
            Kind = OpKind.LogBegin,
            First = index,
            Term = term,
            Snapshot = snapshot,
        };

    public readonly void Write(ByteWriter w)
    {
        w.Int32(Partition);
        w.Byte((byte)Kind);
        w.Bool(Flag);
        switch (Kind)
        {
            case OpKind.Promise:
                WritePromise(w, Promise);
                break;
            case OpKind.Append or OpKind.Put or OpKind.Stage or OpKind.Moved:
                w.Int64(First);
                w.Int64(Last);
                w.UInt64(Term);
                w.Int32(Offset);
                w.Int32(Length);
                w.UInt32(Checksum);
                break;
            case OpKind.Stamp:
                w.Int64(First);
                w.Int64(Last);
                w.UInt64(Term);
                break;
            case OpKind.Cut:
                w.Int64(First);
                break;
            case OpKind.Switch:
                WriteSnapshot(w, Snapshot);
                break;
            case OpKind.LogBegin:
                w.Int64(First);
                w.UInt64(Term);
                WriteSnapshot(w, Snapshot);
                break;
            case OpKind.Configuration:
                w.Int64(First);
                w.Sized(Configuration!.Encode());
                break;
            case OpKind.Facts:
                WritePromise(w, Promise);
                w.Int64(First);
                w.UInt64(Term);
                WriteSnapshot(w, Snapshot);
                WriteSnapshot(w, Installed);
                break;
            case OpKind.Mark:
                w.WriteDamaged(Mark!);
                break;
        }
    }

    /// <summary>Reads a record, or returns false if it is malformed.</summary>
    public static bool TryRead(ref ByteReader r, out BatchOp op)
    {
        op = new BatchOp
        {
            Partition = r.Int32(),
            Kind = (OpKind)r.Byte(),
            Flag = r.Bool(),
        };
        switch (op.Kind)
        {
            case OpKind.Promise:
                op.Promise = ReadPromise(ref r);
                break;
            case OpKind.Append or OpKind.Put or OpKind.Stage or OpKind.Moved:
                op.First = r.Int64();
                op.Last = r.Int64();
                op.Term = r.UInt64();
                op.Offset = r.Int32();
                op.Length = r.Int32();
                op.Checksum = r.UInt32();
                break;
            case OpKind.Stamp:
                op.First = r.Int64();
                op.Last = r.Int64();
                op.Term = r.UInt64();
                break;
            case OpKind.Cut:
                op.First = r.Int64();
                break;
            case OpKind.Switch:
                op.Snapshot = ReadSnapshot(ref r);
                break;
            case OpKind.LogBegin:
                op.First = r.Int64();
                op.Term = r.UInt64();
                op.Snapshot = ReadSnapshot(ref r);
                break;
            case OpKind.Configuration:
                op.First = r.Int64();
                op.Configuration = ClusterConfiguration.Decode(r.Sized());
                if (op.Configuration is null)
                    r.Fail();
                break;
            case OpKind.Facts:
                op.Promise = ReadPromise(ref r);
                op.First = r.Int64();
                op.Term = r.UInt64();
                op.Snapshot = ReadSnapshot(ref r);
                op.Installed = ReadSnapshot(ref r);
                break;
            case OpKind.Mark:
                op.Mark = new DamagedEntry[r.Count(16)];
                for (int i = 0; i < op.Mark.Length; i++)
                    op.Mark[i] = new DamagedEntry(r.UInt64(), r.Int64());
                break;
            default:
                r.Fail();
                break;
        }
        return r.Ok;
    }

    private static void WritePromise(ByteWriter w, in Promise promise)
    {
        w.UInt64(promise.Term);
        w.UInt64(promise.Vote);
        w.UInt64(promise.VoteDirectory);
        w.UInt64(promise.Extra);
    }

    private static Promise ReadPromise(ref ByteReader r) => new(r.UInt64(), r.UInt64(), r.UInt64(), r.UInt64());

    private static void WriteSnapshot(ByteWriter w, in SnapshotIdentity s)
    {
        w.Int64(s.Index);
        w.UInt64(s.Term);
        w.UInt64(s.Digest);
    }

    private static SnapshotIdentity ReadSnapshot(ref ByteReader r) => new(r.Int64(), r.UInt64(), r.UInt64());
}
