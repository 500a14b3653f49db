using Quorate.ZooKeeper;

namespace Quorate.Growth.Tests.Harness;

/// <summary>A session of ZooKeeper's protocol.</summary>
internal sealed class ZooKeeperClient : WireClient
{
    private const long Handshake = 0;

    private readonly Queue<int> _pings = new();
    private readonly HashSet<int> _multis = [];
    private readonly int _timeoutMillis;
    private byte[] _password = new byte[16];
    private int _lastXid;

    public ZooKeeperClient(GrowthCluster cluster, GrowthMember member, int timeoutMillis = LongTimeoutMillis)
        : base(cluster, isBigEndian: true)
    {
        _timeoutMillis = timeoutMillis;
        Connect(member);
        KeepAlive(timeoutMillis, () => Send(ReservedXid.Ping, OpCode.Ping));
    }

    public long Session { get; private set; }
    public long LastZxid { get; private set; }

    /// <summary>Opens or resumes the session.</summary>
    public Call Connect(GrowthMember member)
    {
        Dial(member, []);
        Send(0, LastZxid, _timeoutMillis, Session, _password, false);
        return Open(Handshake, "connect");
    }

    public Call Request(int op, params object[] body)
    {
        Send(++_lastXid, op, body);
        if (op == OpCode.Ping)
            _pings.Enqueue(_lastXid);
        return Open(_lastXid, Operations.NameOf(op));
    }

    /// <summary>Sends a multi or a multiRead with parts of one kind. The call has the error of the first part.</summary>
    public Call Multi(int op, int partOp, IEnumerable<object[]> parts)
    {
        Cluster.Sent.Add(Operations.NameOf(partOp));
        var call = Request(op, parts.Select(part => new object[] { partOp, false, -1, part }).ToArray<object>(), -1, true, -1);
        _multis.Add(_lastXid);
        return call;
    }

    protected override void OnFrame(ReadOnlySpan<byte> frame)
    {
        var r = new JuteReader(frame);
        int xid = r.Int();
        if (IsOpen(Handshake))
        {
            OnHandshake(ref r);
            return;
        }
        long zxid = r.Long();
        int error = r.Int();
        LastZxid = Math.Max(LastZxid, zxid);
        if (xid == ReservedXid.Event)
            Events++;
        else if (xid != ReservedXid.Ping || _pings.TryDequeue(out xid))
            Complete(xid, _multis.Remove(xid) && error == 0 ? ErrorOfFirstPart(r) : error, zxid, r.Rest);
    }

    private void OnHandshake(ref JuteReader r)
    {
        int timeout = r.Int();
        Session = r.Long();
        _password = r.Buffer(out _).ToArray();
        Complete(Handshake, timeout > 0 ? ErrorCode.Ok : ErrorCode.SessionExpired, 0, []);
    }

    /// <summary>A failed multi has only error parts, and those before the failure have the code 0.</summary>
    private static int ErrorOfFirstPart(JuteReader r)
    {
        var (op, _, error) = (r.Int(), r.Bool(), r.Int());
        return op == OpCode.Error && error == ErrorCode.Ok ? ErrorCode.RuntimeInconsistency : error;
    }
}
