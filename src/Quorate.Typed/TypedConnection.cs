using System.Buffers.Binary;
using System.Globalization;
using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// One typed client's connection. Requests are answered in any order, and none waits behind another (primitives.md §7): commands for their
/// apply, reads for their read index, pings for the leader.
/// This part: its life, and the cutting of frames. Others: .Session, .Commands, .Reads, .Watches, .Follows.
/// </summary>
internal sealed partial class TypedConnection : PacedConnection
{
    private static readonly CultureInfo s_plain = CultureInfo.InvariantCulture;
    private readonly TypedFace _face;

    internal TypedConnection(TypedFace face, Connection connection, ISessions sessions) : base(face.Shares, connection, sessions)
    {
        _face = face;
        Address = ClientAddress.Whole(ClientAddress.HostOf(connection.RemoteAddress));
    }

    /// <summary>Among the face's connections.</summary>
    internal int Place { get; set; }

    private ByteWriter Out => _connection.Output;

    public override void OnClosed(Connection connection, string reason)
    {
        if (_stage == Stage.Open && !_isParting) _shares.Closings.Add(1, ClosingReasons.Left, Remote, _sessionId, ": " + reason);
        try
        {
            Leave();
        }
        catch (Exception broken) when (_sessions.EndsWith(broken))
        {
            return; // with all other clients of its partition
        }
    }

    public override int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (_stage >= Stage.Ending) return bytes.Length;
        if (MustWait(bytes.Length)) return 0;
        try
        {
            return Read(bytes);
        }
        catch (Exception broken) when (_sessions.EndsWith(broken))
        {
            return bytes.Length; // it is hung up in this turn, with all other clients of its partition
        }
    }

    /// <summary>As many whole frames as its share of the turn allows.</summary>
    private int Read(ReadOnlySpan<byte> bytes)
    {
        BeginTurn();
        CatchUpNow();
        int used = 0;
        while (_stage < Stage.Ending && TakeFrame(bytes[used..], out int took)) used += took;
        if (_stage == Stage.Handshaking && used < bytes.Length) Holding(Hold.Handshake);
        if (_access.MustPause(bytes.Length - used)) Holding(Hold.Handshake);
        HoldInput(bytes.Length - used);
        _called = false;
        Flush();
        return _stage >= Stage.Ending ? bytes.Length : used;
    }

    /// <summary>False: the next frame is not whole, or stays unread for now.</summary>
    private bool TakeFrame(ReadOnlySpan<byte> bytes, out int took)
    {
        took = 0;
        if (_stage == Stage.Handshaking || _access.IsLoggingIn) return false;
        var frame = TypedFrames.Next(bytes, out bool broken);
        if (_stage == Stage.Fresh && bytes.Length >= 4 && BinaryPrimitives.ReadInt32LittleEndian(bytes) > LongestHello) broken = true;
        if (broken) Reject(ClosingReasons.ForeignTyped, ": it sent " + ClientAddress.Shown(bytes));
        if (broken || frame.IsEmpty || (_stage == Stage.Open && !MayGoOn())) return false;
        bool isFirst = _stage == Stage.Fresh, greets = (ClientFrame)frame[0] is ClientFrame.Hello or ClientFrame.Login;
        if (greets != isFirst || !Take(frame, out bool waits))
        {
            Reject(ClosingReasons.Undecodable, string.Create(s_plain, $": {frame.Length:N0} bytes of kind {frame[0]}"));
            return false;
        }
        if (waits || _stage >= Stage.Ending) return false;
        took = 4 + frame.Length;
        _turnRequests++;
        _face.Tally.Received++;
        return true;
    }

    /// <summary>False when it cannot be read.</summary>
    private bool Take(ReadOnlySpan<byte> frame, out bool waits)
    {
        waits = false;
        var r = new ByteReader(frame);
        var kind = (ClientFrame)r.Byte();
        if (kind is ClientFrame.Hello or ClientFrame.Bye && !_sessions.WindowOpen && _sessions.Serving)
        {
            WaitForWindow();
            waits = true;
            return true;
        }
        if (_stage == Stage.Open && kind != ClientFrame.Ping) _sessions.Touch(this);
        return kind switch
        {
            ClientFrame.Hello => TakeHello(ref r),
            ClientFrame.Login => TakeLogin(ref r),
            ClientFrame.Command => TakeCommand(ref r),
            ClientFrame.Ask or ClientFrame.Watch or ClientFrame.Unwatch or ClientFrame.Follow => TakeRead(frame),
            ClientFrame.Ping => TakePing(ref r),
            ClientFrame.Bye => TakeBye(ref r),
            _ => false,
        };
    }

    /// <summary>It does not keep to the protocol: whoever writes such a client reads why.</summary>
    private void Reject(string reason, string detail)
    {
        if (_stage == Stage.Gone) return;
        SayClosing(reason + detail);
        Refuse(2, reason, detail);
    }

    private void RefuseFrame(ClientFrame frame, long id, AnswerCode code, string reason)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Refused);
        Out.Byte((byte)frame);
        Out.Int64(id);
        Out.Byte((byte)code);
        Out.Text(reason);
        EndFrame(start);
    }

    private void EndFrame(int start)
    {
        TypedFrames.End(Out, start);
        Spend(Out.Length - start);
        _face.Tally.Sent++;
    }

    /// <summary>A client that reads is told why, so that its log can say it, too.</summary>
    internal override void HangUp(int level, string reason, string detail = "")
    {
        if (_stage == Stage.Gone) return;
        if (_connection.Unsent > 0 || _stage == Stage.Fresh)
        {
            base.HangUp(level, reason, detail);
            return;
        }
        SayClosing(reason);
        Refuse(level, reason, detail);
    }

    private void SayClosing(string reason)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Closing);
        Out.Text(reason);
        EndFrame(start);
    }

    private protected override void OnLeft()
    {
        _access.Leave();
        LeavePeers();
        LeaveMessages();
        LeaveLocks();
        Charge(-_charged);
        _shares.Memory.HoldInput(ref _waitingCharged, 0);
        _face.Tally.Watches -= _watches.Count + _follows.Count;
        _face.Forget(this, _watches.Values, _follows.Values);
    }
}
