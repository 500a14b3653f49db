using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>Computes the <see cref="FenceFloor"/> of a lock, a read-write lock or an election.</summary>
internal static class WaitQueueFloor
{
    /// <param name="nextVersion">A lower bound for the version of the next grant in this partition.</param>
    public static FenceFloor Of(Rows rows, long nextVersion)
    {
        // An exclusive holder is always first. Its entry is gone as soon as its session or its lease has ended.
        if (rows.TryGetFrom(WaitQueueKeys.FirstPosition, out var first) && rows.TryGet(first.Value, out var row))
        {
            var r = new ByteReader(row.Value);
            if (WaiterEntry.Read(ref r) is { Token: > 0, Shared: false } holder)
                return new FenceFloor(holder.Token, IsHeld: true);
        }
        return new FenceFloor(nextVersion, IsHeld: false);
    }
}
