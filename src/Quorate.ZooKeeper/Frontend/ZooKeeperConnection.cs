using System.Buffers.Binary;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// One ZooKeeper client connection, modeled as a single queue (sessions.md §7). Writes are forwarded in the turn that reads them. Other
/// requests are answered immediately unless an earlier request is unanswered. This file has the lifecycle and framing.
/// </summary>
internal sealed partial class ZooKeeperConnection : PacedConnection
{
    /// <summary>The longest frame that is reported as too large. A greater length indicates another protocol.</summary>
    private const int MaxFrameBytes = 128 * 1024 * 1024;

    private readonly ZooKeeperFrontend _frontend;
    private bool _inputEnded; // nothing is read after a close or an unknown operation

    internal ZooKeeperConnection(ZooKeeperFrontend frontend, Connection connection, ISessions sessions, int slot, long now)
        : base(frontend.Shares, connection, sessions)
    {
        _frontend = frontend;
        Slot = slot;
        (Address, _identities) = frontend.IdentityOf(ClientAddress.HostOf(connection.RemoteAddress));
        SetIdentities(Authentication.WithCertificate(_identities, connection));
        _established = now;
        _audited = frontend.Audit is null ? null : new AuditedClient(frontend.Audit, connection);
    }

    /// <summary>Gets the number that identifies this connection in the watch table.</summary>
    internal int Slot { get; }

    private protected override int ParkedBytes => (_queue?.WaitingBytes ?? 0) + _identities.Length;

    public override void OnClosed(Connection connection, string reason)
    {
        if (_stage == Stage.Open && !_inputEnded)
            _shares.Disconnects.Add(1, ClosingReasons.Disconnected, Remote, _sessionId, ": " + reason);
        Leave();
    }

    public override int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (_stage >= Stage.Ending)
            return bytes.Length;
        if (MustWait(bytes.Length))
            return 0;
        BeginTurn();
        Drain();
        int used = 0;
        while (used < bytes.Length && _stage < Stage.Ending)
        {
            int took = _stage switch
            {
                Stage.Fresh => TakeFirst(bytes[used..]),
                Stage.Open => TakeRequest(bytes[used..]),
                _ => 0,
            };
            if (took == 0)
                break;
            used += took;
        }
        if (_stage == Stage.Handshaking && used < bytes.Length)
            Pause(Hold.Handshake);
#if MUTANTS
        if (Mutants.On(Mutant.TouchBehindHandshake) && _stage == Stage.Handshaking && used < bytes.Length)
            _sessions.Touch(this);
#endif
        HoldInput(bytes.Length - used);
        _turnGranted = false;
        Flush();
        return _stage >= Stage.Ending || _inputEnded ? bytes.Length : used;
    }

    private int TakeRequest(ReadOnlySpan<byte> bytes)
    {
        if (_inputEnded)
            return bytes.Length;
        if (bytes.Length < 4)
            return 0;
        if (_long is not null)
        {
            Pause(Hold.Answer);
            return 0;
        }
        int length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (length < 8 || length > _frontend.Options.MaxRequestBytes)
        {
            RefuseFrame(length, bytes);
            return 0;
        }
        if (bytes.Length - 4 < length || !MayContinue())
            return 0;
        if (!Dispatch(bytes.Slice(4, length)))
            return 0;
        _turnRequests++;
        return 4 + length;
    }

    /// <summary>Rejects an invalid frame length, which means either an oversized request or another protocol.</summary>
    private void RefuseFrame(int length, ReadOnlySpan<byte> bytes)
    {
        int max = _frontend.Options.MaxRequestBytes;
        if (length <= max || length > MaxFrameBytes)
        {
            Refuse(2, ClosingReasons.NotZooKeeper, ": it sent " + ClientAddress.DescribeBytes(bytes));
            return;
        }
        string detail = string.Create(s_invariant, $": {length:N0} bytes; the limit is {max:N0}");
        Refuse(2, ClosingReasons.RequestTooLarge, detail + ". Raise jute.maxbuffer at every member and at the client");
    }

    private protected override void OnLeft()
    {
        _audited?.Leave();
        ReturnQueue();
        DropLong();
        _frontend.Forget(this);
    }
}
