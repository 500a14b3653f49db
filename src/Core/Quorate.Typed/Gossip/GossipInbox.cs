using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>Holds the frames of peers until the meter allows merging them, because they arrive for all groups at once.</summary>
/// <param name="receive">Handles a frame, and returns false if it is malformed.</param>
internal sealed class GossipInbox(TurnMeter meter, GossipLimits limits, Func<byte, ReadOnlySpan<byte>, bool> receive)
{
    private const int FrameOverhead = 64;

    private readonly Queue<(byte From, byte[] Frame)> _waiting = [];

    /// <summary>The peers that have sent a malformed frame. Their next one reports it.</summary>
    private readonly HashSet<byte> _faulty = [];
    private TurnMeter.Claim _claim;

    public long Bytes { get; private set; }

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Handles a frame now or later. A full queue drops it, as a link may. Returns false if the peer has sent a malformed one.</summary>
    public bool Add(byte from, ReadOnlySpan<byte> frame, bool isChanges)
    {
        if (IsEmpty && MayStep())
            Receive(from, frame);
        else if (Bytes < limits.QueueLimit(isChanges))
        {
            _waiting.Enqueue((from, frame.ToArray()));
            Bytes += frame.Length + FrameOverhead;
        }
        return !_faulty.Remove(from);
    }

    public void Poll()
    {
        while (!IsEmpty && MayStep())
        {
            var (from, frame) = _waiting.Dequeue();
            Bytes -= frame.Length + FrameOverhead;
            Receive(from, frame);
        }
    }

    private bool MayStep() => meter.MayStep(TurnActivity.Applying, ref _claim);

    private void Receive(byte from, ReadOnlySpan<byte> frame)
    {
        meter.Spend(Work.Request + 4L * frame.Length);
        if (!receive(from, frame))
            _faulty.Add(from);
        meter.EndStep();
    }
}
