namespace Quorate.Runtime.Membership;

/// <summary>What a member announces for upgrades (upgrades.md §2). Releases up to 0.4.0 skip it, and a later one may append fields.</summary>
/// <param name="InUse">Its <see cref="RulesMonitor.InUse"/>.</param>
/// <param name="IsNew">Whether it has started without data, and has met only members that did too.</param>
/// <param name="WindowMicros">Its <see cref="RollbackOptions.WindowMicros"/>.</param>
/// <param name="UpgradedMicros">How long all members have run its release, or -1 if it has not seen that.</param>
/// <param name="SegmentBytes">The size of its journal's segments, which can limit the number of members.</param>
internal readonly record struct ReleaseFact(RulesLevel InUse, bool IsNew, long WindowMicros, long UpgradedMicros, int SegmentBytes)
{
    private const int Bytes = 2 + 2 * sizeof(long) + sizeof(int);

    public static ReleaseFact Read(ref ByteReader r) =>
        new(
            (RulesLevel)r.Byte(),
            r.Bool(),
            Math.Clamp(r.Int64(), 0, RollbackOptions.Hold),
            Math.Clamp(r.Int64(), -1, RollbackOptions.Hold),
            r.Int32()
        );

    public void Write(ByteWriter w)
    {
        w.Int32(Bytes);
        w.Byte((byte)InUse);
        w.Bool(IsNew);
        w.Int64(WindowMicros);
        w.Int64(UpgradedMicros);
        w.Int32(SegmentBytes);
    }
}
