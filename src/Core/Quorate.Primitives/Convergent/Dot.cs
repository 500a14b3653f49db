namespace Quorate.Primitives.Convergent;

/// <summary>Identifies one change uniquely across all replicas and restarts.</summary>
/// <param name="Replica">The member and its incarnation. A restarted process never continues an earlier sequence.</param>
/// <param name="Number">The sequence number of the change at that replica, starting at 1.</param>
internal readonly record struct Dot(long Replica, long Number) : IComparable<Dot>
{
    public const int Bytes = 16;

    /// <summary>No replica counts this far. A higher number is ignored, so arithmetic on numbers cannot overflow.</summary>
    public const long MaxNumber = 1L << 62;

    /// <param name="life">A random number from startup. A counter on disk could repeat after the disk is replaced or restored.</param>
    public static long ReplicaOf(ReplicaId member, ulong life) => (long)member.Value << 48 | (long)(life & 0xFFFF_FFFF_FFFF);

    public int CompareTo(Dot other) => Replica != other.Replica ? Replica.CompareTo(other.Replica) : Number.CompareTo(other.Number);

    public void Write(ByteWriter into)
    {
        into.Int64(Replica);
        into.Int64(Number);
    }

    public static Dot Read(scoped ref ByteReader r) => new(r.Int64(), r.Int64());

    public static void WriteList(ByteWriter into, IReadOnlyList<Dot> dots)
    {
        into.Int32(dots.Count);
        for (int i = 0; i < dots.Count; i++)
            dots[i].Write(into);
    }

    public static List<Dot> ReadList(scoped ref ByteReader r)
    {
        var dots = new List<Dot>();
        for (int left = r.Count(Bytes); left > 0; left--)
            dots.Add(Read(ref r));
        return dots;
    }
}
