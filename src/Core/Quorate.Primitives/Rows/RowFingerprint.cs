using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>Computes what a row adds to the digest of a <see cref="RowStore"/>.</summary>
internal static class RowFingerprint
{
    public static ulong Of(in StoredRow row, ReadOnlySpan<byte> value, TurnMeter meter)
    {
        meter.Spend(value.Length / 4);
        ulong h = Hash64.Mix(row.Hash, (ulong)row.Version);
        h = Hash64.Mix(h, (ulong)row.Created);
        h = Hash64.Mix(h, (ulong)row.Owner);
        if (row.ExpiresAt != 0)
            h = Hash64.Mix(Hash64.Mix(h, (ulong)row.ExpiresAt), (ulong)row.Ttl);
        return Hash64.Of(value, Hash64.Mix(h, (ulong)(row.Flags & RowFlags.NotifiesOnEnd)));
    }
}
