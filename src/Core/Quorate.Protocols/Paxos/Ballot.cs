namespace Quorate.Protocols.Paxos;

/// <summary>
/// A proposal number (PMS §2.2; PTP B1), ordered by round and then by owner. Only its owner uses it, for at most one value. Round 0 means
/// no ballot.
/// </summary>
internal readonly record struct Ballot(long Round, ReplicaId Owner) : IComparable<Ballot>
{
    /// <summary>The limit that keeps <see cref="Number"/> positive. Incrementing the round never comes near it.</summary>
    public const long MaxRound = 1L << 54;

    public static Ballot None => default;

    public bool IsNone => Round == 0;

    /// <summary>Gets the ballot as a single number with the same ordering.</summary>
    public long Number => (Round << 8) | Owner.Value;

    /// <summary>Returns the lowest ballot of <paramref name="owner"/> in a round above <paramref name="round"/>.</summary>
    public static Ballot Above(long round, ReplicaId owner) => new(round + 1, owner);

    /// <summary>Gets the ballot as a term, which is how the host and the journal represent it.</summary>
    public ulong Term => (ulong)Number;

    /// <summary>Converts a term to a ballot.</summary>
    public static Ballot Of(ulong term) => new((long)(term >> 8), new ReplicaId((byte)term));

    public int CompareTo(Ballot other) => Number.CompareTo(other.Number);

    public static bool operator <(Ballot a, Ballot b) => a.Number < b.Number;

    public static bool operator >(Ballot a, Ballot b) => a.Number > b.Number;

    public static bool operator <=(Ballot a, Ballot b) => a.Number <= b.Number;

    public static bool operator >=(Ballot a, Ballot b) => a.Number >= b.Number;

    public void Write(ByteWriter into)
    {
        into.Int64(Round);
        into.Byte(Owner.Value);
    }

    /// <summary>Reads a ballot, and fails the reader if it is invalid.</summary>
    public static Ballot Read(ref ByteReader from)
    {
        var ballot = new Ballot(from.Int64(), new ReplicaId(from.Byte()));
        if (ballot.Round < 0 || ballot.Round >= MaxRound || ballot.Round == 0 != ballot.Owner.IsNone)
            from.Fail();
        return ballot;
    }

    public override string ToString() =>
        IsNone ? "none" : string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Round}.{Owner.Value}");
}
