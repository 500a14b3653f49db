using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>
/// The number above which all id generators of a partition continue after a part of its history was lost (partitions.md §4.7). It is the
/// first version of the epoch that follows the loss, so whatever keeps tokens from repeating does the same for ids.
/// </summary>
internal sealed class IdFloor(RowTable applied)
{
    /// <summary>Keeps one generator near the end of the range from exhausting the others.</summary>
    private const uint MaxEpoch = 1 << 30;

    /// <summary>Gets or sets the epoch in which the partition began.</summary>
    public uint FirstEpoch { get; set; }

    private uint RecordedEpoch =>
        applied.Find(RowKeys.RecoveredEpoch) is not 0 and var row ? BinaryPrimitives.ReadUInt32LittleEndian(applied.Value(row)) : 0;

    /// <summary>Returns the floor for the row that a command adds to, or <see cref="long.MinValue"/> if it has none.</summary>
    public long For(Rows rows)
    {
        if ((PrimitiveKind)rows.Scope[0] != PrimitiveKind.IdGenerator)
            return long.MinValue;
        // A leader replicates the sum. Without a leader each member computes it, so all must know this rule.
        if (!rows.HasLeader && rows.Level < Since.IdFloors)
            return long.MinValue;
        uint epoch = Math.Max(FirstEpoch > GroupRow.MinEpochsAhead ? FirstEpoch : 0, RecordedEpoch);
        return epoch == 0 ? long.MinValue : (long)epoch << 32;
    }

    /// <summary>
    /// Returns the epoch of the floor after a recovery into the specified epoch. It is higher if a generator was loaded from another
    /// partition, whose ids are ahead of this partition's versions. The member must not be running, because the scan is unbounded.
    /// </summary>
    public uint EpochAfterRecovery(uint epoch)
    {
        const byte Kind = (byte)PrimitiveKind.IdGenerator;
        long used = RecordedEpoch;
        for (var at = applied.Seek([Kind]); applied.At(at) is not 0 and var row && applied.Key(row)[0] == Kind; at = applied.Next(at))
            used = Math.Max(used, new ByteReader(applied.Value(row)).Int64() >> 32);
        return (uint)Math.Max(epoch, Math.Min(used + GroupRow.MinEpochsAhead, MaxEpoch));
    }
}
