using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Certified;

/// <summary>Limits the signature work that each other member can cause.</summary>
internal sealed class UnverifiedMessages(PbftOptions options)
{
    /// <summary>
    /// The maximum number of one member's messages awaiting verification. The rest is dropped, and a correct member resends it (AA §4.3).
    /// </summary>
    private const int MaxUnverified = 4096;

    private readonly int[] _unverified = new int[256]; // by member: messages awaiting verification
    private readonly int[] _undecided = new int[256]; // by member: the decisions in those messages
    private readonly (long Since, long Bytes)[] _forwarded = new (long, long)[256];

    /// <summary>Counts a message that is about to be verified. Returns false if it must be dropped.</summary>
    public bool TryAdd(long now, in Sender from, ProtocolMessage message)
    {
        if (message is Request request && !MayForward(now, from, request))
            return false;
        ref int waiting = ref _unverified[from.Id.Value];
        if (waiting >= MaxUnverified || (message is Decisions decisions && !MayCatchUp(from, decisions)))
            return false;
        waiting++;
        return true;
    }

    public void Remove(in Sender from, ProtocolMessage message)
    {
        _unverified[from.Id.Value]--;
        if (message is Decisions decisions)
            _undecided[from.Id.Value] -= decisions.Entries.Length;
    }

    /// <summary>
    /// Limits each member to one window of unverified decisions. Otherwise a lagging member would repeat its request while it is still
    /// verifying, each reply would delay the next, and it would never catch up.
    /// </summary>
    private bool MayCatchUp(in Sender from, Decisions message)
    {
        ref int waiting = ref _undecided[from.Id.Value];
        if (waiting > 0 && waiting + message.Entries.Length > options.Window)
            return false;
        waiting += message.Entries.Length;
        return true;
    }

    /// <summary>
    /// Limits how many envelopes of other origins a member may forward. Forwarding is needed only when a primary ignores them (pbft.md §17
    /// H8). Without a limit, replayed envelopes would be ordered again and fill their origin's queue.
    /// </summary>
    private bool MayForward(long now, in Sender from, Request request)
    {
        long bytes = 0;
        foreach (var e in request.Envelopes)
            if (e.Origin != from.Directory)
                bytes += e.Length;
        if (bytes == 0)
            return true;
        ref var brought = ref _forwarded[from.Id.Value];
        if (now - brought.Since > options.TimeoutMicros / 4)
            brought = (now, 0);
        brought.Bytes += bytes;
        return brought.Bytes <= Math.Max(bytes, 4L * options.MaxBatchBytes);
    }
}
