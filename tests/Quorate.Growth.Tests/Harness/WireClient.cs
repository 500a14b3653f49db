using System.Buffers.Binary;

namespace Quorate.Growth.Tests.Harness;

/// <summary>A client that writes raw frames, reads all that arrives, and never retries.</summary>
internal abstract class WireClient(GrowthCluster cluster, bool isBigEndian) : IConnectionOwner
{
    /// <summary>The timeout of a session that outlives its case without pings.</summary>
    public const int LongTimeoutMillis = 600_000;

    /// <summary>The timeout of a session that a case lets expire.</summary>
    public const int ShortTimeoutMillis = 4_000;

    private readonly Dictionary<long, Call> _open = [];
    private Connection? _connection;

    public GrowthMember Member { get; private set; } = null!;
    public bool IsConnected => _connection is not null;

    /// <summary>Gets the number of watch events or changes that it has received.</summary>
    public int Events { get; protected set; }

    protected GrowthCluster Cluster => cluster;

    /// <summary>Closes the connection without ending the session, and abandons its open requests.</summary>
    public void Drop()
    {
        cluster.OpenCalls -= _open.Count;
        _open.Clear();
        _connection?.Abort();
        _connection = null;
    }

    public void OnConnected(Connection connection) => connection.Flush();

    public void OnClosed(Connection connection, CloseReason reason)
    {
        _connection = null;
        if (_open.Count > 0)
            Assert.Fail($"The member closed a connection with {_open.Count} open requests. {string.Join(' ', Member.Warnings.Take(3))}");
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        while (bytes.Length - used >= sizeof(int))
        {
            var rest = bytes[used..];
            int length = isBigEndian ? BinaryPrimitives.ReadInt32BigEndian(rest) : BinaryPrimitives.ReadInt32LittleEndian(rest);
            if (rest.Length - sizeof(int) < length)
                break;
            OnFrame(rest.Slice(sizeof(int), length));
            used += sizeof(int) + length;
        }
        return used;
    }

    protected abstract void OnFrame(ReadOnlySpan<byte> frame);

    protected void Dial(GrowthMember member, ReadOnlySpan<byte> magic)
    {
        Drop();
        Member = member;
        _connection = cluster.ClientNetwork.Connect(member.Address, this);
        _connection.Output.Bytes(magic);
    }

    protected void Send(params object[] fields)
    {
        Assert.True(IsConnected, "The client is not connected.");
        byte[] frame = isBigEndian ? Fields.Jute(fields) : Fields.Typed(fields);
        _connection!.Output.Bytes(isBigEndian ? Fields.Jute(frame) : Fields.Typed(frame));
        _connection.Flush();
    }

    protected Call Open(long number, string operation)
    {
        cluster.Sent.Add(operation);
        cluster.OpenCalls++;
        var call = new Call(cluster, operation, number);
        _open.Add(number, call);
        return call;
    }

    protected bool IsOpen(long number) => _open.ContainsKey(number);

    protected void Complete(long number, int code, long zxid, ReadOnlySpan<byte> body)
    {
        Assert.True(_open.Remove(number, out var call), "The member has answered a request that is not open.");
        call.Complete(code, zxid, body);
    }

    protected void KeepAlive(int timeoutMillis, Action ping)
    {
        if (timeoutMillis == LongTimeoutMillis)
            return;
        cluster.KeepAliveDue += () =>
        {
            if (IsConnected)
                ping();
        };
    }
}
