using Quorate.Wire;

namespace Quorate.Report.Pauses;

/// <summary>A session in the protocol of the .NET client (docs/internals/client-protocol.md).</summary>
internal sealed class TypedSession(Address server, TimeSpan timeout) : LeanConnection(server)
{
    public async Task OpenAsync()
    {
        byte[] welcome = await ConnectAsync(w =>
        {
            w.Bytes(TypedFrames.Magic);
            WriteFrame(w, ClientFrame.Hello, WriteHello);
        });
        if ((HandshakeResult)welcome[0] is not HandshakeResult.Welcome and var result)
            throw new IOException($"{Server} refused a session: {result}");
        KeepAlive(timeout);
    }

    /// <summary>Follows all later changes of a map.</summary>
    public Task WatchMapAsync(string name) => CallAsync(ClientFrame.Follow, w =>
        {
            w.Int64(0); // the minimum zxid
            w.Int64(0); // start now
            w.Byte((byte)PrimitiveKind.Map);
            w.Text(name);
            w.Sized([]);
            w.Sized([]);
            w.Bytes(new byte[24]); // an empty FollowOrigin, with which the member reports progress as it does to a real client
        });

    /// <summary>Acquires a free lock.</summary>
    public async Task LockAsync(string name)
    {
        byte[] answer = await CallAsync(ClientFrame.Command, w =>
        {
            w.Int64(0); // no answer is confirmed
            w.Byte((byte)PrimitiveKind.Lock);
            w.Text(name);
            w.Byte((byte)WaitQueueOperation.Join);
            w.Int32(1); // permits
            w.Int32(1); // capacity
            w.Bool(false); // shared
            w.Bool(false); // wait
            w.Text("");
        });
        if ((AnswerCode)answer[sizeof(long)] is not AnswerCode.Done and var code)
            throw new InvalidDataException($"the lock {name} was not granted: {code}");
    }

    protected override int FrameLength(ReadOnlySpan<byte> bytes)
    {
        int length = TypedFrames.Next(bytes, out bool isBroken).Length;
        return isBroken ? throw new InvalidDataException("the member sent a frame with an invalid length")
            : length == 0 ? 0
            : sizeof(int) + length;
    }

    protected override void WritePing(ByteWriter into) => WriteFrame(into, ClientFrame.Ping, w => w.Int64(NextId()));

    protected override void Handle(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame[sizeof(int)..]);
        switch ((MemberFrame)r.Byte())
        {
            case MemberFrame.Event:
                CountEvent();
                break;
            case MemberFrame.Welcome:
                Complete(Handshake, r.Bytes(r.Remaining));
                break;
            case MemberFrame.Answer or MemberFrame.Following:
                if (!Complete(r.Int64(), r.Bytes(r.Remaining)))
                    throw new InvalidDataException("the member reports that a watcher has missed changes");
                break;
            case MemberFrame.Refused:
                r.Bytes(1 + sizeof(long));
                throw new InvalidDataException($"the member refused a request: {(AnswerCode)r.Byte()} {r.Text()}");
            case MemberFrame.Closing:
                throw new IOException("the member has closed it: " + r.Text());
        }
    }

    /// <summary>Sends a frame that begins with an id, and returns what follows the id in the response.</summary>
    private Task<byte[]> CallAsync(ClientFrame kind, Action<ByteWriter> fields)
    {
        int id = NextId();
        return RequestAsync(id, into => WriteFrame(into, kind, w =>
            {
                w.Int64(id);
                fields(w);
            }));
    }

    private void WriteHello(ByteWriter w)
    {
        w.UInt16(TypedFrames.Version);
        w.Bytes(new byte[24]); // no session and no password
        w.Int32((int)timeout.TotalMilliseconds);
        w.Int64(0); // no answer is confirmed
        w.Text("bench");
    }

    private static void WriteFrame(ByteWriter into, ClientFrame kind, Action<ByteWriter> fields)
    {
        int start = TypedFrames.Begin(into, (byte)kind);
        fields(into);
        TypedFrames.End(into, start);
    }
}
