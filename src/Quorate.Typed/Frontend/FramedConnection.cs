using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// The output side of a typed client's connection: writes frames at the client's pace, and closes the connection with a reason. This is
/// all that the handlers of watches, follows, presence and fences see of a <see cref="TypedConnection"/>.
/// </summary>
internal abstract class FramedConnection : PacedConnection
{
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

    /// <summary>Starts this turn's accounting. Call it before writing frames outside the handling of input.</summary>
    internal void BeginOutput() => BeginTurn();

    internal void FlushOutput() => Flush();

    /// <summary>Checks whether this turn's budget allows more work. If not, the connection is called again when it can continue.</summary>
    internal bool MayWriteFrames() => MayContinue();

    internal void CountRequest() => _turnRequests++;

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

    internal void EndFrame(int start)
    {
        TypedFrames.End(Out, start);
        Spend(Out.Length - start);
        Frontend.Metrics.Sent++;
    }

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
        Refuse(2, reason, detail);
    }

    /// <summary>Closes the connection. A client that reads its output receives the reason, so that it can log it too.</summary>
    internal override void Disconnect(int level, string reason, string detail = "")
    {
        if (_stage == Stage.Gone)
            return;
        // A revoked session cannot be resumed, so its client needs the responses that are still buffered.
        if ((_connection.Unsent > 0 && reason != ClosingReasons.SessionRevoked) || _stage == Stage.Fresh)
        {
            base.Disconnect(level, reason, detail);
            return;
        }
        WriteClosing(reason);
        Refuse(level, reason, detail);
    }

    internal void WriteClosing(string reason)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Closing);
        Out.Text(reason);
        EndFrame(start);
    }
}
