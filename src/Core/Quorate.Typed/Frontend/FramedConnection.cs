using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// The output side of a typed client's connection: writes frames at the client's pace, and closes the connection with a reason. This is
/// all that the handlers of watches, follows, presence and fences see of a <see cref="TypedConnection"/>.
/// </summary>
internal abstract class FramedConnection : PacedConnection
{
    /// <summary>An answer up to this size overtakes held responses. The answers of locks are smaller.</summary>
    private const int UrgentAnswerBytes = 1024;

    /// <summary>A larger reply waits behind the held responses, whatever it is about.</summary>
    private const int UrgentReplyBytes = 32 * 1024;

    /// <summary>Smaller urgent frames are not counted, so that a client with only small writes is sent no probes.</summary>
    private const int UncountedBytes = 128;

    private protected FramedConnection(TypedFrontend frontend, Connection connection, ISessions sessions)
        : base(frontend.Shares, connection, sessions)
    {
        (Frontend, Charges) = (frontend, new ConnectionMemory(this));
        Address = ClientAddress.Expand(ClientAddress.HostOf(connection.RemoteAddress));
    }

    internal TypedFrontend Frontend { get; }
    internal ConnectionMemory Charges { get; }
    internal ISessions Sessions => _sessions;
    internal ClientResources Shares => _shares;
    internal ByteWriter Out => _connection.Output;
    internal int SessionTimeoutMillis => _timeout;
    internal bool IsOpen => _stage == Stage.Open;
    internal bool IsClosed => _stage == Stage.Gone;

    /// <summary>Gets a value indicating whether the client has sent Bye.</summary>
    internal bool IsEndingSession { get; private protected set; }

    /// <summary>Gets a value indicating whether the client has read enough of its output for more to be written.</summary>
    internal bool AcceptsFrames => HasOutputCapacity;

    /// <summary>Gets a value indicating whether a frame that overtakes held responses may be written.</summary>
    internal bool AcceptsUrgentFrames => HasUrgentCapacity;

    /// <summary>Gets the pacing of the output, or null if the client has not turned it on (links.md §4).</summary>
    internal PacedFrames? Pacing { get; private protected set; }

    /// <summary>Gets or sets whether work waits until the client has read more of the held responses.</summary>
    private protected bool WaitsForLink { get; set; }

    private protected override int HeldBytes => Pacing?.HeldBytes ?? 0;

    private protected override int ParkedBytes => Pacing?.Received.Length ?? 0;

    /// <summary>Starts this turn's accounting. Call it before writing frames outside the handling of input.</summary>
    internal void BeginOutput() => BeginTurn();

    internal void FlushOutput() => Flush();

    /// <summary>Checks whether this turn's budget allows more work. If not, the connection is called again when it can continue.</summary>
    internal bool MayWriteFrames()
    {
        if (HeldBytes == 0 || HasOutputCapacity)
            return MayContinue();
        WaitsForLink = true; // the connection is still read, for its receipts, pings and locks
        return false;
    }

    /// <summary>Like <see cref="MayWriteFrames"/>, for frames that overtake held responses.</summary>
    internal bool MayWriteUrgentFrames() => MayContinue();

    internal void CountRequest(int count = 1) => _turnRequests += count;

    internal void CountBytes(int bytes) => Spend(bytes);

    /// <summary>Begins a frame that starts with a request's ID and a version. Pass the result to <see cref="EndFrame"/>.</summary>
    internal int BeginFrame(MemberFrame kind, long id, long version)
    {
        int start = TypedFrames.Begin(Out, (byte)kind);
        Out.Int64(id);
        Out.Int64(version);
        return start;
    }

    /// <summary>Begins a reply that does not depend on the log. Its version is 0, so it implies nothing about earlier changes.</summary>
    internal int BeginReply(long id, AnswerCode code = AnswerCode.Done)
    {
        int start = BeginFrame(MemberFrame.Reply, id, 0);
        Out.Byte((byte)code);
        return start;
    }

    /// <summary>Completes a frame. With <paramref name="isUrgent"/>, it overtakes held responses whatever its kind.</summary>
    internal void EndFrame(int start, bool isUrgent = false)
    {
        TypedFrames.End(Out, start);
        Spend(Out.Length - start);
        Frontend.Metrics.Sent++;
        if (Pacing is { } pacing)
            Pace(pacing, start, isUrgent || IsUrgent(Out.Written[(start + sizeof(int))..]));
    }

    private void Pace(PacedFrames pacing, int start, bool isUrgent)
    {
        int bytes = Out.Length - start;
        if (isUrgent && bytes <= UncountedBytes)
            return;
        long now = _sessions.Now.Micros;
        bool passes = isUrgent || pacing.Fits(bytes, now);
        Mutants.Swap(Mutant.ClientFramesWhole, ref passes, true);
        if (passes)
            pacing.Count(bytes, now);
        else
            pacing.Hold(start, now);
    }

    /// <summary>Determines whether a frame may overtake others. Replies and the frames of follows keep their order (primitives.md §6).</summary>
    private static bool IsUrgent(ReadOnlySpan<byte> frame) =>
        (MemberFrame)frame[0] switch
        {
            MemberFrame.Answer => frame.Length <= UrgentAnswerBytes,
            MemberFrame.Refused => (ClientFrame)frame[1] is ClientFrame.Command or ClientFrame.Ask or ClientFrame.Watch,
            (MemberFrame)PacingFrame.UrgentReply => frame.Length <= UrgentReplyBytes,
            MemberFrame.Pong or MemberFrame.Closing => true,
            _ => false,
        };

    internal void RefuseFrame(ClientFrame frame, long id, AnswerCode code, string reason)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Refused);
        Out.Byte((byte)frame);
        Out.Int64(id);
        Out.Byte((byte)code);
        Out.Text(reason);
        EndFrame(start);
    }

    /// <summary>Closes the connection for a protocol violation, and sends the details for the client's developer.</summary>
    internal void Reject(string reason, string detail)
    {
        if (_stage == Stage.Gone)
            return;
        WriteClosing(reason + detail);
        Refuse(Severity.Warning, reason, detail);
    }

    /// <summary>Closes the connection. A client that reads its output receives the reason, so that it can log it too.</summary>
    internal override void Disconnect(Severity level, string reason, string detail = "")
    {
        if (_stage == Stage.Gone)
            return;
        if (_connection.Unsent > 0 || _stage == Stage.Fresh)
        {
            base.Disconnect(level, reason, detail);
            return;
        }
        WriteClosing(reason);
        Refuse(level, reason, detail);
    }

    /// <summary>Sends the buffered responses before it closes, because a revoked session cannot be resumed.</summary>
    public override void DisconnectRevoked()
    {
        if (_stage is Stage.Gone or Stage.Fresh)
        {
            base.DisconnectRevoked();
            return;
        }
        Pacing?.SendAll();
        WriteClosing(ClosingReasons.SessionRevoked);
        Refuse(Severity.Info, ClosingReasons.SessionRevoked, "");
    }

    internal void WriteClosing(string reason)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Closing);
        Out.Text(reason);
        EndFrame(start);
    }
}
