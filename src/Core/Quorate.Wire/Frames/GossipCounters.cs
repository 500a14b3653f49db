using System.Buffers.Binary;

namespace Quorate.Wire;

/// <summary>Computes the value of a gossip counter from its siblings, in the same way for members and clients.</summary>
internal static class GossipCounters
{
    /// <summary>Returns the counter's value. Concurrent additions that exceed the range of a long read as the nearest bound.</summary>
    public static long Value(ReadOnlySpan<byte> siblings) => long.CreateSaturating(ExactValue(siblings));

    /// <summary>
    /// Adds up the last sibling of each replica. Siblings are ordered by dot and each holds its replica's whole sum, so an earlier one,
    /// which a member of release 0.1 keeps after a lost change, must not count.
    /// </summary>
    public static Int128 ExactValue(ReadOnlySpan<byte> siblings)
    {
        Int128 sum = 0;
        long previousReplica = 0;
        long previousShare = 0;
        for (var r = new ByteReader(siblings); !r.AtEnd && r.Ok; )
        {
            long replica = r.Int64();
            r.Bytes(2 * sizeof(long)); // the dot's number and the stamp
            long share = Share(r.Sized());
            if (replica == previousReplica)
                sum -= previousShare;
            sum += share;
            previousReplica = replica;
            previousShare = share;
        }
        return sum;
    }

    /// <summary>Returns the sum that one sibling holds. A value of another length counts as 0.</summary>
    public static long Share(ReadOnlySpan<byte> value) => value.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(value) : 0;
}
