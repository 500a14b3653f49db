namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// One incarnation of a replica (primary-backup.md §1.1). Messages and data from another run or directory do not count for it.
/// </summary>
/// <param name="Id">The member.</param>
/// <param name="Directory">The data directory that holds its log.</param>
/// <param name="Run">How many times the replica has started in that directory, or 0 if it never has.</param>
internal readonly record struct ReplicaIncarnation(ReplicaId Id, ulong Directory, ulong Run)
{
    public static ReplicaIncarnation None => default;
    public bool IsNone => Id.IsNone;

    public override string ToString() => IsNone ? "nobody" : $"{Id}@{Run}";
}

/// <summary>When a primary may acknowledge a write.</summary>
internal enum ReplicationMode : byte
{
    /// <summary>When all in-sync replicas have it. No acknowledged write is lost while one of them survives.</summary>
    Sync = 1,

    /// <summary>When the primary has it. If the primary fails, the writes that the others lack are lost and counted.</summary>
    Async = 2,
}

/// <summary>
/// The root's record of a partition's primary and replicas (primary-backup.md §13). It is immutable; <see cref="ViewRules"/>
/// creates the next one. Each replica is in one of the three lists, which are sorted by id.
/// </summary>
internal sealed record View
{
    private const byte Format = 1;
    private const int IncarnationBytes = 17;

    /// <summary>The term, which increases with each new primary.</summary>
    public ulong Term { get; init; }

    /// <summary>The version, which increases with each change, and when a request that names the current version is refused.</summary>
    public long Version { get; init; }

    /// <summary>The primary of this term, or none until a suitable replica is available.</summary>
    public ReplicaIncarnation Primary { get; init; }

    /// <summary>The in-sync replicas, including the primary. Each durably holds every committed entry.</summary>
    public ReplicaIncarnation[] InSync { get; init; } = [];

    /// <summary>
    /// The replicas that are out of sync but hold every committed entry, because nothing commits while fewer than <see cref="MinInSync"/>
    /// are in sync (§6.4).
    /// </summary>
    public ReplicaIncarnation[] Eligible { get; init; } = [];

    /// <summary>The replicas that are catching up.</summary>
    public ReplicaIncarnation[] Learners { get; init; } = [];

    /// <summary>The minimum number of in-sync replicas needed to commit.</summary>
    public byte MinInSync { get; init; } = 1;

    public ReplicationMode Mode { get; init; } = ReplicationMode.Sync;

    /// <summary>Whether the previous primary released its lease before it resigned, so that its successor need not wait (§8).</summary>
    public bool Released { get; init; }

    /// <summary>How many times an operator has accepted a loss. Entries committed before the last time may be truncated.</summary>
    public long Losses { get; init; }

    /// <summary>The latest term whose primary may lack acknowledged writes (chosen in asynchronous mode or by an operator), or 0.</summary>
    public ulong LossTerm { get; init; }

    /// <summary>Creates the first view. All replicas are in sync, because the log is empty.</summary>
    public static View CreateInitial(
        IEnumerable<ReplicaIncarnation> replicas,
        byte minInSync = 1,
        ReplicationMode mode = ReplicationMode.Sync
    ) =>
        new()
        {
            Version = 1,
            InSync = [.. replicas.OrderBy(s => s.Id)],
            MinInSync = minInSync,
            Mode = mode,
        };

    public bool IsInSync(in ReplicaIncarnation incarnation) => Array.IndexOf(InSync, incarnation) >= 0;

    public bool IsEligible(in ReplicaIncarnation incarnation) => Array.IndexOf(Eligible, incarnation) >= 0;

    public bool Lists(in ReplicaIncarnation incarnation) =>
        IsInSync(incarnation) || IsEligible(incarnation) || Array.IndexOf(Learners, incarnation) >= 0;

    /// <summary>Returns the incarnation that the view lists for a member, or none.</summary>
    public ReplicaIncarnation IncarnationOf(ReplicaId id)
    {
        foreach (var list in (ReadOnlySpan<ReplicaIncarnation[]>)[InSync, Eligible, Learners])
        foreach (var incarnation in list)
            if (incarnation.Id == id)
                return incarnation;
        return ReplicaIncarnation.None;
    }

    /// <summary>Gets whether enough replicas are in sync to commit.</summary>
    public bool MayCommit => InSync.Length >= MinInSync && InSync.Length > 0;

    public Payload Encode()
    {
        var w = new ByteWriter(64 + IncarnationBytes * (InSync.Length + Eligible.Length + Learners.Length));
        w.Byte(Format);
        w.UInt64(Term);
        w.Int64(Version);
        WriteIncarnation(w, Primary);
        foreach (var list in (ReadOnlySpan<ReplicaIncarnation[]>)[InSync, Eligible, Learners])
        {
            w.Int32(list.Length);
            foreach (var incarnation in list)
                WriteIncarnation(w, incarnation);
        }
        w.Byte(MinInSync);
        w.Byte((byte)Mode);
        w.Bool(Released);
        w.Int64(Losses);
        w.UInt64(LossTerm);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a view, or returns null if the bytes are invalid.</summary>
    public static View? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var view = new View
        {
            Term = r.UInt64(),
            Version = r.Int64(),
            Primary = ReadIncarnation(ref r),
            InSync = ReadIncarnations(ref r),
            Eligible = ReadIncarnations(ref r),
            Learners = ReadIncarnations(ref r),
            MinInSync = r.Byte(),
            Mode = (ReplicationMode)r.Byte(),
            Released = r.Bool(),
            Losses = r.Int64(),
            LossTerm = r.UInt64(),
        };
        return r.Ok && r.AtEnd && view.Version > 0 && view.Mode is ReplicationMode.Sync or ReplicationMode.Async ? view : null;
    }

    internal static void WriteIncarnation(ByteWriter w, in ReplicaIncarnation incarnation)
    {
        w.Byte(incarnation.Id.Value);
        w.UInt64(incarnation.Directory);
        w.UInt64(incarnation.Run);
    }

    internal static ReplicaIncarnation ReadIncarnation(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64());

    internal static ReplicaIncarnation[] ReadIncarnations(ref ByteReader r)
    {
        var replicas = new ReplicaIncarnation[r.Count(IncarnationBytes)];
        for (int i = 0; i < replicas.Length; i++)
            replicas[i] = ReadIncarnation(ref r);
        return replicas;
    }

    public bool Equals(View? other) => other is not null && Encode().Span.SequenceEqual(other.Encode().Span);

    public override int GetHashCode() => (int)Version;

    public override string ToString() =>
        $"term {Term} version {Version}: {Primary}{FormatList(", in sync", InSync)}{FormatList(", eligible", Eligible)}{FormatList(", learners", Learners)}";

    private static string FormatList(string what, ReplicaIncarnation[] replicas) =>
        replicas.Length == 0 ? "" : $"{what} {string.Join(' ', replicas)}";
}
