using System.Text;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.ZooKeeperClients;

/// <summary>Sends requests and matches replies in order.</summary>
internal sealed partial class ZooKeeperClient
{
    /// <summary>A request that awaits its reply.</summary>
    private struct Waiting
    {
        public int Xid,
            Op;
        public bool Sent;
        public long Tag;
        public Watched Kind;
        public string? Path;
    }

    private readonly Queue<Waiting> _pending = new();
    private readonly ByteWriter _held = new(); // frames created while disconnected
    private readonly ByteWriter _body = new(256);
    private readonly List<(string Scheme, byte[] Proof)> _auths = [];
    private int _xid;

    public int Create(
        ReadOnlySpan<byte> path,
        ReadOnlySpan<byte> data,
        int flags = 0,
        long tag = 0,
        IReadOnlyList<WireAcl>? acls = null,
        int op = OpCode.Create,
        long ttl = -1
    )
    {
        RequestWriter.Create(Body(), path, data, acls ?? WireAcl.Open, flags, op == OpCode.CreateTtl ? ttl : null);
        return Send(op, tag, _body.Written);
    }

    public int Create(string path, ReadOnlySpan<byte> data, int flags = 0, long tag = 0) =>
        Create(Encoding.UTF8.GetBytes(path), data, flags, tag);

    public int Delete(ReadOnlySpan<byte> path, int version = -1, long tag = 0)
    {
        RequestWriter.Delete(Body(), path, version);
        return Send(OpCode.Delete, tag, _body.Written);
    }

    public int SetData(ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, int version = -1, long tag = 0)
    {
        RequestWriter.SetData(Body(), path, data, version);
        return Send(OpCode.SetData, tag, _body.Written);
    }

    public int GetData(ReadOnlySpan<byte> path, bool watch = false, long tag = 0) => Read(OpCode.GetData, path, watch, Watched.Data, tag);

    public int Exists(ReadOnlySpan<byte> path, bool watch = false, long tag = 0) => Read(OpCode.Exists, path, watch, Watched.Exist, tag);

    public int GetChildren(ReadOnlySpan<byte> path, bool watch = false, long tag = 0) =>
        Read(OpCode.GetChildren, path, watch, Watched.Child, tag);

    public int GetChildren2(ReadOnlySpan<byte> path, bool watch = false, long tag = 0) =>
        Read(OpCode.GetChildren2, path, watch, Watched.Child, tag);

    public int Sync(ReadOnlySpan<byte> path, long tag = 0)
    {
        RequestWriter.Sync(Body(), path);
        return Send(OpCode.Sync, tag, _body.Written);
    }

    /// <summary>Adds a persistent watch. Mode 1 makes it recursive; mode 0 does not.</summary>
    public int AddWatch(ReadOnlySpan<byte> path, int mode, long tag = 0)
    {
        RequestWriter.AddWatch(Body(), path, mode);
        return Send(OpCode.AddWatch, tag, _body.Written, mode == 0 ? Watched.Persistent : Watched.Recursive, Encoding.UTF8.GetString(path));
    }

    /// <summary>Authenticates now and after every reconnect.</summary>
    public void AddAuth(string scheme, ReadOnlySpan<byte> proof)
    {
        _auths.Add((scheme, proof.ToArray()));
        if (_handshakeDone)
            SendAuth(scheme, proof);
    }

    private int Read(int op, ReadOnlySpan<byte> path, bool watch, Watched kind, long tag)
    {
        RequestWriter.Read(Body(), path, watch);
        return Send(op, tag, _body.Written, watch ? kind : Watched.None, watch ? Encoding.UTF8.GetString(path) : null);
    }

    private ByteWriter Body()
    {
        _body.Clear();
        return _body;
    }

    private int Send(int op, long tag, ReadOnlySpan<byte> body, Watched kind = Watched.None, string? path = null)
    {
        _xid = _xid == int.MaxValue ? 1 : _xid + 1;
        if (State == ClientState.Closed || (State == ClientState.Expired && !_options.NewSessionAfterExpiry))
        {
            _listener.OnReply(
                this,
                new ClientReply
                {
                    Op = op,
                    Tag = tag,
                    Error = ErrorCode.SessionExpired,
                }
            );
            return _xid;
        }
        bool sent = _handshakeDone;
        _pending.Enqueue(
            new Waiting
            {
                Xid = _xid,
                Op = op,
                Sent = sent,
                Tag = tag,
                Kind = kind,
                Path = path,
            }
        );
        var w = sent ? _connection!.Output : _held;
        RequestWriter.Frame(w, _xid, op, body);
        if (!sent)
            return _xid;
        _lastSent = _now.Micros;
        _connection!.Flush();
        return _xid;
    }

    /// <summary>Sends the requests that were made while disconnected.</summary>
    private void SendHeld()
    {
        if (!_handshakeDone || _held.Length == 0)
            return;
        _connection!.Output.Bytes(_held.Written);
        _held.Release();
        for (int left = _pending.Count; left > 0; left--)
        {
            var waiting = _pending.Dequeue();
            waiting.Sent = true;
            _pending.Enqueue(waiting);
        }
        _connection.Flush();
    }

    private void SendAuth(string scheme, ReadOnlySpan<byte> proof)
    {
        RequestWriter.Auth(Body(), scheme, proof);
        RequestWriter.Frame(_connection!.Output, ReservedXid.Auth, OpCode.Auth, _body.Written);
        _connection.Flush();
    }

    private void Ping()
    {
        RequestWriter.Frame(_connection!.Output, ReservedXid.Ping, OpCode.Ping, default);
        _lastSent = _now.Micros;
        _connection.Flush();
    }

    private void Receive(ReadOnlySpan<byte> frame)
    {
        var r = new JuteReader(frame);
        int xid = r.Int();
        long zxid = r.Long();
        int error = r.Int();
        if (r.Failed)
        {
            ProtocolError();
            return;
        }
        if (xid == ReservedXid.Event)
        {
            int type = r.Int();
            r.Int();
            var path = r.Buffer(out _);
            Fired(type, path);
            _listener.OnEvent(this, type, path, zxid);
            return;
        }
        if (zxid > 0)
            LastZxid = Math.Max(LastZxid, zxid);
        if (xid is ReservedXid.Ping or ReservedXid.Auth or ReservedXid.SetWatches)
            return;
        if (_pending.Count == 0 || _pending.Peek().Xid != xid || !_pending.Peek().Sent)
        {
            ProtocolError();
            return;
        }
        var waiting = _pending.Dequeue();
        if (waiting.Kind != Watched.None)
            Keep(waiting.Kind, waiting.Path!, error);
        _listener.OnReply(
            this,
            new ClientReply
            {
                Op = waiting.Op,
                Tag = waiting.Tag,
                Zxid = zxid,
                Error = error,
                Body = r.Rest,
            }
        );
        if (waiting.Op != OpCode.CloseSession)
            return;
        Session = 0;
        Shut();
    }

    /// <summary>Fails the sent requests, whose outcome is unknown. Unsent requests keep waiting.</summary>
    private void FailSent(int error)
    {
        var lost = new List<Waiting>();
        for (int left = _pending.Count; left > 0; left--)
        {
            var waiting = _pending.Dequeue();
            if (waiting.Sent)
                lost.Add(waiting);
            else
                _pending.Enqueue(waiting);
        }
        foreach (var waiting in lost)
            Fail(waiting, error);
    }

    private void FailAll(int error)
    {
        _held.Release();
        for (int left = _pending.Count; left > 0; left--)
            Fail(_pending.Dequeue(), error);
    }

    private void Fail(in Waiting waiting, int error) =>
        _listener.OnReply(
            this,
            new ClientReply
            {
                Op = waiting.Op,
                Tag = waiting.Tag,
                Error = error,
            }
        );
}
