namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// One incarnation of a replica (primary-backup.md §1.1). Messages and data from another run or directory do not count for it.
/// </summary>
/// <param name="Id">The member.</param>
/// <param name="Directory">The data directory that holds its log.</param>
/// <param name="Run">How many times the replica has started in that directory, or 0 if it never has.</param>
internal readonly record struct Seat(ReplicaId Id, ulong Directory, ulong Run)
{
    public static Seat None => default;
    public bool IsNone => Id.IsNone;

    public override string ToString() => IsNone ? "nobody" : $"{Id}@{Run}";
}

/// <summary>When a primary may acknowledge a write.</summary>
internal enum ReplicationMode : byte
{
    /// <summary>All that are in sync hold it: nothing acknowledged is lost while one of them lives.</summary>
    Sync = 1,

    /// <summary>The primary holds it: what the others lack when it dies is lost, and counted.</summary>
    Async = 2,
}

/// <summary>
/// The management group's record of a partition's primary and replicas (primary-backup.md §13). It is immutable; <see cref="ViewRules"/>
/// creates the next one. Each replica is in one of the three lists, which are sorted by id.
/// </summary>
internal sealed record View
{
    private const byte Format = 1;
    private const int SeatBytes = 17;

    /// <summary>Grows with each primary.</summary>
    public ulong Term { get; init; }

    /// <summary>Grows with each decision, a refusal of somebody who named the present one included.</summary>
    public long Version { get; init; }

    /// <summary>Who may order in this term; none: nobody, until somebody in sync is there.</summary>
    public Seat Primary { get; init; }

    /// <summary>Each holds every committed entry durably. The primary is one of them.</summary>
    public Seat[] InSync { get; init; } = [];

    /// <summary>
    /// They hold every committed entry too, because fewer than <see cref="MinInSync"/> are in sync and so nothing is committed (§6.4).
    /// </summary>
    public Seat[] Eligible { get; init; } = [];

    /// <summary>They catch up.</summary>
    public Seat[] Learners { get; init; } = [];

    /// <summary>Fewer in sync commit nothing.</summary>
    public byte MinInSync { get; init; } = 1;

    public ReplicationMode Mode { get; init; } = ReplicationMode.Sync;

    /// <summary>The primary before this one gave its leases up before it asked to be relieved: nobody waits for them (§8).</summary>
    public bool Released { get; init; }

    /// <summary>
    /// How often an operator accepted that committed entries are lost: what was committed before the last time may be cut.
    /// </summary>
    public long Losses { get; init; }

    /// <summary>
    /// The newest term whose primary may lack what an earlier one answered: chosen in asynchronous mode, or by an operator. 0: none.
    /// </summary>
    public ulong LossTerm { get; init; }

    /// <summary>The first row: all are in sync, because there is nothing to have.</summary>
    public static View Founded(IEnumerable<Seat> seats, byte minInSync = 1, ReplicationMode mode = ReplicationMode.Sync) =>
        new() { Version = 1, InSync = [.. seats.OrderBy(s => s.Id)], MinInSync = minInSync, Mode = mode };

    public bool IsInSync(in Seat seat) => Array.IndexOf(InSync, seat) >= 0;

    public bool IsEligible(in Seat seat) => Array.IndexOf(Eligible, seat) >= 0;

    public bool Lists(in Seat seat) => IsInSync(seat) || IsEligible(seat) || Array.IndexOf(Learners, seat) >= 0;

    /// <summary>The seat that this member has now; none when it has none.</summary>
    public Seat SeatOf(ReplicaId id)
    {
        foreach (var list in (ReadOnlySpan<Seat[]>)[InSync, Eligible, Learners])
            foreach (var seat in list)
                if (seat.Id == id) return seat;
        return Seat.None;
    }

    /// <summary>Only enough that are in sync may commit.</summary>
    public bool MayCommit => InSync.Length >= MinInSync && InSync.Length > 0;

    public Payload Encode()
    {
        var w = new ByteWriter(64 + SeatBytes * (InSync.Length + Eligible.Length + Learners.Length));
        w.Byte(Format);
        w.UInt64(Term);
        w.Int64(Version);
        WriteSeat(w, Primary);
        foreach (var list in (ReadOnlySpan<Seat[]>)[InSync, Eligible, Learners])
        {
            w.Int32(list.Length);
            foreach (var seat in list) WriteSeat(w, seat);
        }
        w.Byte(MinInSync);
        w.Byte((byte)Mode);
        w.Bool(Released);
        w.Int64(Losses);
        w.UInt64(LossTerm);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Null when the bytes are no row.</summary>
    public static View? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format) return null;
        var view = new View
        {
            Term = r.UInt64(),
            Version = r.Int64(),
            Primary = ReadSeat(ref r),
            InSync = ReadSeats(ref r),
            Eligible = ReadSeats(ref r),
            Learners = ReadSeats(ref r),
            MinInSync = r.Byte(),
            Mode = (ReplicationMode)r.Byte(),
            Released = r.Bool(),
            Losses = r.Int64(),
            LossTerm = r.UInt64(),
        };
        return r.Ok && r.AtEnd && view.Version > 0 && view.Mode is ReplicationMode.Sync or ReplicationMode.Async ? view : null;
    }

    internal static void WriteSeat(ByteWriter w, in Seat seat)
    {
        w.Byte(seat.Id.Value);
        w.UInt64(seat.Directory);
        w.UInt64(seat.Run);
    }

    internal static Seat ReadSeat(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64());

    internal static Seat[] ReadSeats(ref ByteReader r)
    {
        var seats = new Seat[r.Count(SeatBytes)];
        for (int i = 0; i < seats.Length; i++) seats[i] = ReadSeat(ref r);
        return seats;
    }

    public bool Equals(View? other) => other is not null && Encode().Span.SequenceEqual(other.Encode().Span);

    public override int GetHashCode() => (int)Version;

    public override string ToString() =>
        $"term {Term} version {Version}: {Primary}{Said(", in sync", InSync)}{Said(", eligible", Eligible)}{Said(", learners", Learners)}";

    private static string Said(string what, Seat[] seats) => seats.Length == 0 ? "" : $"{what} {string.Join(' ', seats)}";
}
