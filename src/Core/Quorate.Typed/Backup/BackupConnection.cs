using Quorate.Primitives;
using Quorate.Primitives.Convergent;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Typed.Backup;

/// <summary>A backup client's connection. It authorizes the client, and then answers one <see cref="BackupFrame"/> at a time.</summary>
internal sealed class BackupConnection(Member member, ClientResources shares, BackupFrontend port, Connection own)
    : IConnectionOwner,
        IGatedClient
{
    private const int MaxRequestBytes = ConvergentState.MaxKeyBytes + ClientAccess.MaxLoginBytes;
    private const long DrainCheckMicros = 5_000;

    private const string ProtectedTree =
        "znodes are protected by ACLs, which a backup bypasses: "
        + "log in as a user from the users file, or connect to 127.0.0.1 on a member's machine";

    private readonly BackupCut _cut = new(member, port.Reads);
    private ClientAccess _access = null!;
    private bool _isAuthorized;
    private bool _isClosed;
    private long _idleAt;
    private string? _dropReason;

    public string Address { get; } = ClientAddress.Expand(ClientAddress.HostOf(own.RemoteAddress));

    public bool IsSecure => own.IsSecure;

    public bool IsFresh => !_isAuthorized && !_isClosed;

    public long Bytes => _cut.Bytes;

    public long NextWake =>
        _cut.Responding is null ? Math.Min(_idleAt, _cut.NextWake)
        : HasUnreadResponse ? member.Now.Micros + DrainCheckMicros
        : 0;

    private bool HasUnreadResponse => own.Unsent > PartitionCopy.ResponseBytes;

    private static ClientRequest Request => new(RequestPath.Backup, default, default, (byte)BackupFrame.Hello, default);

    /// <summary>Gets whether the client may see the tree. Without a login, znode ACLs may be its only protection (backup.md §5).</summary>
    private bool MayCopyRoot =>
        _access.HasProvedIdentity
        || ClientAddress.IsLocal(Address)
        || !((PartitionStateMachine)member.Sessions.Machine).Tree.HasCustomAccessLists;

    /// <returns><see langword="false"/> if the gate does not admit the connection.</returns>
    public bool TryAdmit(AccessGate gate)
    {
        if (gate.Admit(this, own, shares) is not { } access)
            return false;
        _access = access;
        return true;
    }

    public void EndHandshake() => Abort(Severity.Info, ClosingReasons.HandshakeTimeout);

    public void Revoke() => Abort(Severity.Warning, ClosingReasons.Revoked);

    public void OnConnected(Connection connection)
    {
        // Only outgoing connections raise this event.
    }

    public void OnClosed(Connection connection, CloseReason reason) => Leave();

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (_isClosed)
            return bytes.Length;
        int start = SkipKeepAlives(bytes, 0);
        var frame = TypedFrames.Next(bytes[start..], out bool broken, _isAuthorized ? MaxRequestBytes : ClientAccess.MaxLoginBytes);
        if (frame.IsEmpty && !broken)
            return start;
        int end = broken ? bytes.Length : SkipKeepAlives(bytes, start + sizeof(int) + frame.Length);
        // A client that does not wait for each response could make the member buffer the whole state.
        bool isEarly =
            !BackupWire.KeepAlive.StartsWith(bytes[end..])
            || HasUnreadResponse
            || _cut.Responding is not null
            || _access.IsLoggingIn
            || _cut.Pending is not null;
        RestartIdleTimeout();
        if (broken || isEarly || !Handle(frame))
            Abort(Severity.Warning, ClosingReasons.Undecodable);
        return end;
    }

    private int SkipKeepAlives(ReadOnlySpan<byte> bytes, int position)
    {
        for (; _isAuthorized && bytes[position..].StartsWith(BackupWire.KeepAlive); position += BackupWire.KeepAlive.Length)
            RestartIdleTimeout();
        return position;
    }

    private void RestartIdleTimeout() => _idleAt = member.Now.Micros + BackupWire.IdleMillis * Instant.MicrosPerMilli;

    public void Poll(Instant now)
    {
        if (now.Micros >= _idleAt)
            Abort(Severity.Warning, "its backup made no request in time");
        if (_cut.Responding is { } copy)
            ContinueResponse(copy);
        if (_cut.Pending is not { } request)
            return;
        if (request == BackupFrame.FreezeRoot && !MayCopyRoot)
        {
            _access.AuditRefused(Request, new(AnswerCode.NotAllowed, ProtectedTree));
            RefuseAndClose(AnswerCode.NotAllowed, ProtectedTree);
        }
        else if (_cut.Poll(now) is { } failure)
            DropCopies(failure);
        else if (_cut.Pending is null)
            Respond(response => response.Bytes(_cut.Response.Written));
    }

    private void ContinueResponse(PartitionCopy copy)
    {
        if (copy.IsLost)
            DropCopies(ReplacedDuringBackup(copy.Number));
        else if (!HasUnreadResponse)
        {
            int start = own.Output.Length;
            copy.ContinueResponse(own.Output);
            Send(start);
        }
    }

    /// <summary>Ends the attempt. The client receives the reason as the response to its pending request or its next read.</summary>
    public void DropCopies(string reason)
    {
        if (_cut.Responding is not null)
            Abort(Severity.Warning, $"its backup has failed in the middle of a response: {reason}");
        else if (_cut.Pending is not null)
            Refuse(AnswerCode.Busy, reason);
        _cut.Clear();
        _dropReason = reason;
    }

    /// <returns><see langword="false"/> if the frame violates the protocol.</returns>
    private bool Handle(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (BackupFrame)r.Byte();
        if (!_isAuthorized)
            return kind == BackupFrame.Hello && HandleHello(ref r);
        switch (kind)
        {
            case BackupFrame.Ping:
                Respond(static _ => { });
                break;
            case BackupFrame.Begin:
                _cut.Clear();
                _dropReason = null;
                Respond(WriteReplicas);
                break;
            case BackupFrame.FreezeRoot:
                _cut.FreezeRoot(Math.Clamp(r.Int32(), 1, BackupWire.MaxHoldMillis));
                break;
            case BackupFrame.Freeze:
                int[] partitions = new int[r.Count(sizeof(int))];
                for (int i = 0; i < partitions.Length; i++)
                    partitions[i] = r.Int32();
                if (partitions.Length > Runtime.Groups.Placement.MaxReplicas || partitions.Contains(0))
                    return false;
                _cut.Begin(kind, partitions);
                break;
            case BackupFrame.Confirm:
                _cut.Begin(kind, [0]);
                break;
            case BackupFrame.Read:
                Read(r.Int32());
                break;
            case BackupFrame.ReadGossip:
                ReadGossip(r.Text(), r.UInt32(), r.Sized().ToArray());
                break;
            case BackupFrame.Complete:
                return HandleComplete(ref r);
            default:
                return false;
        }
        return r.Ok && r.AtEnd;
    }

    private bool HandleComplete(ref ByteReader r)
    {
        long elapsed = r.Int64();
        long now = member.Now.WallMillis;
        if (r.Failed || !r.AtEnd || elapsed < 0)
            return false;
        if (!MayCopyRoot)
            Refuse(AnswerCode.NotAllowed, ProtectedTree);
        else
        {
            member.Loads.Backup.Record(now - elapsed, now);
            Respond(static _ => { });
        }
        return true;
    }

    private bool HandleHello(ref ByteReader r)
    {
        ushort version = r.UInt16();
        string user = r.Text();
        string password = r.Text();
        if (version != BackupWire.Version)
            RefuseAndClose(AnswerCode.Invalid, ClosingReasons.OtherVersion, $": {version}");
        else if (r.Failed)
            return false;
        else if (user.Length == 0 || !_access.BeginLogin(user, password, result => OnLogin(user, result)))
            Welcome();
        return true;
    }

    private void OnLogin(string user, LoginResult result)
    {
        if (result == LoginResult.Busy)
            RefuseAndClose(AnswerCode.Busy, ClosingReasons.LoginsBusy);
        else if (result == LoginResult.Rejected)
            RefuseAndClose(AnswerCode.NotAllowed, ClosingReasons.WrongUser, ": " + user);
        else
            Welcome();
    }

    private void Welcome()
    {
        if (_access.Authenticate() is { } detail)
            RefuseAndClose(AnswerCode.NotAllowed, ClosingReasons.NoUser, detail);
        else if (_access.Authorize(Request) is { } refusal)
        {
            _access.AuditRefused(Request, refusal);
            RefuseAndClose(refusal.Code, "a backup was refused", ": " + refusal.Reason);
        }
        else if (member.Host is null)
            RefuseAndClose(AnswerCode.Busy, ClosingReasons.NotServing);
        else if (!port.TryAdd(this))
            RefuseAndClose(AnswerCode.Busy, "too many backups are in progress");
        else
        {
            _isAuthorized = true;
            _access.AuditAccepted(Request);
            _access.AuditOutcome(AnswerCode.Done, 0);
            Respond(WriteCluster);
        }
    }

    private void WriteCluster(ByteWriter response)
    {
        response.UInt64(member.ClusterId);
        response.Byte(member.Options.Self.Value);
        response.Text(member.Options.Protocol.Name);
        response.Int32(member.Sessions.Configuration.Members.Length);
        foreach (var configured in member.Sessions.Configuration.Members)
        {
            response.Byte(configured.Id.Value);
            response.Text(ClientEndpoints.Of(member, [configured], IsSecure));
        }
        response.Bool(true); // supports Complete
        response.Bool(true); // supports KeepAlive
        response.Text(member.Options.Instance?.Settings.ClusterName ?? "");
    }

    private void WriteReplicas(ByteWriter response)
    {
        var serving = (member.Groups?.All ?? []).Prepend(member.FindPartition(0)!).Where(static p => p.Sessions.Serving).ToList();
        response.Bool(MayCopyRoot);
        response.Int32(serving.Count);
        foreach (var partition in serving)
        {
            response.Int32(partition.Number);
            response.Bool(partition.Sessions.Leading);
        }
    }

    private void Read(int partition) =>
        Respond(response => _cut.TryRead(partition, response), _dropReason ?? ReplacedDuringBackup(partition));

    private static string ReplacedDuringBackup(int partition) =>
        $"its replica of partition {partition} was replaced or closed during the backup";

    private void ReadGossip(string name, uint epoch, byte[] cursor) =>
        Respond(
            response => member.Groups?.Gossip is GossipGroups groups && groups.Find(name, epoch) is { } core && groups.TryRun(core, () =>
                {
                    response.Bool(core.IsCaughtUp);
                    int start = response.Length;
                    response.Int32(0);
                    byte[]? next = GossipSnapshot.WriteChunk(core.State, cursor, PartitionCopy.ResponseBytes / 3, response);
                    response.PatchInt32(start, response.Length - start - sizeof(int));
                    response.Sized(next);
                }),
            $"it has no replica of the gossip group \"{name}\""
        );

    private void Respond(Action<ByteWriter> write, AnswerCode code = AnswerCode.Done)
    {
        int start = TypedFrames.Begin(own.Output, (byte)code);
        write(own.Output);
        EndResponse(start);
    }

    private void Respond(Func<ByteWriter, bool> tryWrite, string refusal)
    {
        int start = TypedFrames.Begin(own.Output, (byte)AnswerCode.Done);
        if (tryWrite(own.Output))
            EndResponse(start);
        else
        {
            own.Output.Length = start;
            Refuse(AnswerCode.Busy, refusal);
        }
    }

    private void EndResponse(int start)
    {
        TypedFrames.End(own.Output, start, _cut.Responding?.LackingBytes ?? 0);
        Send(start);
    }

    private void Send(int start)
    {
        shares.Meter.Spend(Work.Request + 2L * (own.Output.Length - start)); // the response is encoded, and then sent
        own.Flush();
    }

    private void Refuse(AnswerCode code, string reason) => Respond(response => response.Text(reason), code);

    private void RefuseAndClose(AnswerCode code, string reason, string detail = "")
    {
        Refuse(code, reason + detail);
        shares.Disconnects.Add(Severity.Warning, reason, ClientAddress.WithPort(Address, own.RemoteAddress), 0, detail);
        Leave();
        own.Close();
    }

    private void Abort(Severity level, string reason)
    {
        if (_isClosed)
            return;
        shares.Disconnects.Add(level, reason, ClientAddress.WithPort(Address, own.RemoteAddress), 0, "");
        Leave();
        own.Abort();
    }

    private void Leave()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        _cut.Clear();
        port.Remove(this);
        shares.Forget(this);
        _access.Leave();
    }
}
