using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Charges the watches, follows, subscriptions and waiting requests of one connection to the member's client memory.</summary>
internal sealed class ConnectionMemory(FramedConnection client)
{
    // The memory of the requests that wait for a read index, a lock, a fence and a key family. The holder of each kind updates it.
    public int ReadBytes;
    public int LockBytes;
    public int FenceBytes;
    public int DelayedBytes;

    private long _charged;
    private int _waitingCharged;

    /// <summary>Charges the waiting requests, plus the specified number of bytes.</summary>
    /// <returns><see langword="false"/> if the additional bytes do not fit.</returns>
    public bool ChargeWaiting(int more = 0) =>
        !client.IsClosed && client.Shares.Memory.HoldInput(ref _waitingCharged, ReadBytes + LockBytes + FenceBytes + DelayedBytes + more);

    /// <summary>Charges a new watch, follow or subscription, or refuses its frame.</summary>
    public bool TryCharge(ClientFrame frame, long id, PrimitiveKind kind, long bytes)
    {
        // A client waits for a lock by watching its own row, so other watches must not crowd these out.
        bool waitsForLock = frame == ClientFrame.Watch && kind is >= PrimitiveKind.Lock and <= PrimitiveKind.Election;
        if (!client.Shares.Memory.Admits(bytes, waitsForLock || _charged + bytes <= ClientMemory.ModestBytes))
        {
            client.RefuseFrame(frame, id, AnswerCode.Invalid, ClientMemory.WatchesFull);
            return false;
        }
        Charge(bytes);
        return true;
    }

    /// <summary>Adds bytes to the charge. A negative number releases them.</summary>
    public void Charge(long bytes)
    {
        _charged += bytes;
        client.Shares.Memory.AddWatches(bytes);
    }

    public void ReleaseAll()
    {
        Charge(-_charged);
        client.Shares.Memory.HoldInput(ref _waitingCharged, 0);
    }
}
