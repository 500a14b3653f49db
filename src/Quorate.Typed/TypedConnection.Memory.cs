using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Charges the watches, follows, subscriptions and waiting requests of this connection to client memory.</summary>
internal sealed partial class TypedConnection
{
    private long _charged;
    private int _waitingCharged;

    /// <summary>Charges the requests that wait for a read index, a lock or a fence, and so many more bytes.</summary>
    /// <returns><see langword="false"/> if the additional bytes do not fit.</returns>
    private bool ChargeWaiting(int more = 0) =>
        _stage != Stage.Gone && _shares.Memory.HoldInput(ref _waitingCharged, _reads.Capacity + _lockedBytes + _fenceBytes + more);

    /// <summary>Charges a new watch, follow or subscription, or refuses its frame.</summary>
    private bool TryCharge(ClientFrame frame, long id, PrimitiveKind kind, long bytes)
    {
        // A client waits for a lock by watching its own row, so other watches must not crowd these out.
        bool waitsForLock = frame == ClientFrame.Watch && kind is >= PrimitiveKind.Lock and <= PrimitiveKind.Election;
        if (!_shares.Memory.Admits(bytes, waitsForLock || _charged + bytes <= ClientMemory.ModestBytes))
        {
            RefuseFrame(frame, id, AnswerCode.Invalid, ClientMemory.WatchesFull);
            return false;
        }
        Charge(bytes);
        return true;
    }

    /// <summary>Adds bytes to the charge. A negative number releases them.</summary>
    private void Charge(long bytes)
    {
        _charged += bytes;
        _shares.Memory.AddWatches(bytes);
    }

    private static long WatchCost(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) => ClientMemory.WatchBytes + name.Length + key.Length;

    /// <summary>The name is kept twice: by the range, and by the index of primitives.</summary>
    private static long FollowCost(int name, int from, int to) => ClientMemory.FollowBytes + 2L * name + from + to;
}
