using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>
/// The number above which all id generators of a partition continue after a part of its history was lost (partitions.md §4.7). It is the
/// first version of the epoch that follows the loss, so whatever keeps tokens from repeating does the same for ids.
/// </summary>
internal sealed class IdFloor(RowTable applied)
{
    /// <summary>Gets or sets the epoch in which the partition began.</summary>
    public uint FirstEpoch { get; set; }

    /// <summary>Returns the floor for the row that a command adds to, or <see cref="long.MinValue"/> if it has none.</summary>
    public long For(Rows rows)
    {
        if ((PrimitiveKind)rows.Scope[0] != PrimitiveKind.IdGenerator) return long.MinValue;
        // A leader replicates the sum. Without a leader each member computes it, so all must know this rule.
        if (!rows.HasLeader && rows.Level < RulesLevel.V1) return long.MinValue;
        uint epoch = FirstEpoch > GroupRow.MinEpochsAhead ? FirstEpoch : 0;
        if (applied.Find(RowKeys.RecoveredEpoch) is not 0 and var row)
            epoch = Math.Max(epoch, BinaryPrimitives.ReadUInt32LittleEndian(applied.Value(row)));
        return epoch == 0 ? long.MinValue : (long)epoch << 32;
    }
}
