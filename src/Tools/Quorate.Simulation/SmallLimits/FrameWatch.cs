using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Simulation.SmallLimits;

/// <summary>Checks the session frames that one member receives against the drawn sizes, and records when these split a frame.</summary>
internal sealed class FrameWatch(DrawnLimits limits)
{
    /// <summary>Implements <see cref="Served.FrameFilter"/>. It changes no frame.</summary>
    public byte[]? See(string from, FrameKind kind, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        if (kind == FrameKind.Partition)
        {
            r.Int32();
            kind = PeerFrames.ReadKind(ref r, out _);
        }
        if (kind != FrameKind.Session)
            return null;
        var type = (SessionFrame)r.Byte();
        if (type == SessionFrame.Pulse)
        {
            Pulse.Read(ref r);
            type = (SessionFrame)r.Byte();
        }
        if (type == SessionFrame.Report)
            SeeReport(from, ref r);
        else if (type == SessionFrame.Stream)
            SeeStream(from, ref r);
        return null;
    }

    private void SeeReport(string from, ref ByteReader r)
    {
        if (KeepAliveReport.Read(ref r).Part > 0)
            limits.Reach(LimitKinds.ReportFrameTouches);
        if (r.Int32() is var count && count > limits.Frames.KeepAlivesPerFrame)
            throw new BreachException("FrameSizes", $"{from} sent a report with {count} keep-alives in one frame");
    }

    private void SeeStream(string from, ref ByteReader r)
    {
        r.Bytes(4 * sizeof(long)); // frame, term, run, first number
        int count = r.Int32();
        if (r.Remaining <= limits.Frames.StreamFrameBytes)
            return;
        if (count > 1)
            throw new BreachException("FrameSizes", $"{from} sent {count} requests of {r.Remaining} bytes in one frame");
        limits.Reach(LimitKinds.StreamFrameBytes);
    }
}
