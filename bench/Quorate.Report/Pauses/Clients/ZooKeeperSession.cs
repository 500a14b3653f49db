using System.Buffers.Binary;
using System.Text;
using Quorate.ZooKeeper;

namespace Quorate.Report.Pauses;

/// <summary>One connection of a session in ZooKeeper's protocol.</summary>
internal sealed class ZooKeeperSession(Address server, TimeSpan timeout) : LeanConnection(server)
{
    private const int EventXid = -1,
        PingXid = -2,
        AuthXid = -4,
        HeaderBytes = 20,
        ChildCountOffset = 56,
        Recursive = 1;

    private byte[] _password = new byte[16];
    private long _session;
    private bool _hasHandshake;

    /// <summary>Gets the highest zxid that a reply has carried.</summary>
    public long LastZxid { get; private set; }

    /// <summary>Opens a new session, or resumes that of an earlier connection.</summary>
    public async Task OpenAsync(ZooKeeperSession? earlier = null)
    {
        if (earlier is not null)
            (_session, _password, LastZxid) = (earlier._session, earlier._password, earlier.LastZxid);
        byte[] reply = await ConnectAsync(w =>
            RequestWriter.ConnectFrame(w, LastZxid, (int)timeout.TotalMilliseconds, _session, _password)
        );
        if (BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(8)) <= 0)
            throw new InvalidDataException($"{Server} reports that a session has expired");
        (_session, _password) = (BinaryPrimitives.ReadInt64BigEndian(reply.AsSpan(12)), reply[24..40]);
        KeepAlive(timeout);
    }

    /// <summary>Sends a request, and returns the body of its reply.</summary>
    /// <exception cref="InvalidDataException">The reply has an error code.</exception>
    public async Task<byte[]> CallAsync(int operation, Action<ByteWriter> body)
    {
        int xid = operation == OpCode.Auth ? AuthXid : NextId();
        byte[] reply = await RequestAsync(xid, w => WriteFrame(w, xid, operation, body));
        int error = ReplyHeader.Read(reply).Error;
        return error == 0 ? reply[HeaderBytes..] : throw new InvalidDataException($"operation {operation} returned error {error}");
    }

    public Task CallAsync(ZooKeeperOperation operation) => CallAsync(operation.Code, operation.Body);

    /// <summary>Sends a multi, or a multiRead, and checks that each part has the expected error code.</summary>
    public async Task MultiAsync(IEnumerable<ZooKeeperOperation> operations, int code = OpCode.Multi, int expected = 0)
    {
        ZooKeeperOperation[] parts = [.. operations];
        var errors = Multi.ErrorsOf(await CallAsync(code, w => Multi.Write(w, parts)));
        if (errors.Count != parts.Length || errors.Exists(error => error != expected))
            throw new InvalidDataException(
                $"{parts.Length} parts returned {errors.Count} results, with the codes {string.Join(", ", errors.Distinct())}"
            );
    }

    public async Task<int> CountChildrenAsync(string path)
    {
        byte[] stat = await CallAsync(OpCode.Exists, w => RequestWriter.Read(w, Encoding.UTF8.GetBytes(path)));
        return BinaryPrimitives.ReadInt32BigEndian(stat.AsSpan(ChildCountOffset));
    }

    public Task WatchSubtreeAsync(string path) =>
        CallAsync(OpCode.AddWatch, w => RequestWriter.AddWatch(w, Encoding.UTF8.GetBytes(path), Recursive));

    /// <summary>Watches the data of znodes that have not changed after a zxid, as a client does when it reconnects.</summary>
    public Task SetWatchesAsync(List<string> paths, long zxid) =>
        CallAsync(OpCode.SetWatches, w => RequestWriter.SetWatches(w, zxid, [paths, [], []]));

    public Task AddDigestAsync(string credentials) =>
        CallAsync(OpCode.Auth, w => RequestWriter.Auth(w, "digest", Encoding.UTF8.GetBytes(credentials)));

    public Task CloseAsync()
    {
        ExpectClose();
        return CallAsync(OpCode.CloseSession, static _ => { });
    }

    protected override int FrameLength(ReadOnlySpan<byte> bytes) => RawRequests.FrameLength(bytes);

    protected override void WritePing(ByteWriter into) => RequestWriter.Frame(into, PingXid, OpCode.Ping, []);

    protected override void Handle(ReadOnlySpan<byte> frame)
    {
        if (!_hasHandshake)
        {
            _hasHandshake = Complete(Handshake, frame);
            return;
        }
        var header = ReplyHeader.Read(frame);
        if (header.Xid == EventXid)
            CountEvent();
        else if (header.Xid != PingXid)
        {
            LastZxid = Math.Max(LastZxid, header.Zxid);
            if (!Complete(header.Xid, frame))
                throw new InvalidDataException($"the server sent a reply to the unknown request {header.Xid}");
        }
    }

    private static void WriteFrame(ByteWriter w, int xid, int operation, Action<ByteWriter> body)
    {
        int frame = RequestWriter.Begin(w, xid, operation);
        body(w);
        w.EndFrame(frame);
    }
}
