using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Wire.Tls;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>
/// A ZooKeeper session that pipelines requests. After a failure it moves to the next server, and repeats the unanswered requests. The
/// typed protocol has no access to the tree, and this way the tree's ACLs and audit lines apply.
/// </summary>
internal sealed class ZnodeSession(QuorateClientOptions options, IEnumerable<string> credentials) : IAsyncDisposable
{
    private const int ReplyHeaderBytes = 16;
    private const int MaxHandshakeBytes = 1024;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);
    private readonly IReadOnlyList<string> _servers = ConnectionString.Addresses(options.ConnectionString);
    private readonly List<string> _credentials = [.. credentials];
    private readonly byte[] _length = new byte[sizeof(int)];
    private Stream? _output;
    private Stream? _input;
    private byte[] _password = new byte[16];
    private long _session;
    private int _server;

    /// <summary>Adds a digest identity. Call it before the first request.</summary>
    public void AddIdentity(string userAndPassword) => _credentials.Add(userAndPassword);

    public async Task<ZnodeRequest> SendAsync(ZnodeRequest request)
    {
        await SendAsync([request]);
        return request;
    }

    /// <summary>Sends requests in order, and returns them with their replies.</summary>
    public async Task<ZnodeRequest[]> SendAsync(IEnumerable<ZnodeRequest> requests)
    {
        ZnodeRequest[] all = [.. requests];
        var open = new Queue<ZnodeRequest>(all);
        for (long failedAt = 0, attempts = 0; open.Count > 0; attempts++)
        {
            int before = open.Count;
            bool isSent = false;
            try
            {
                if (_output is null)
                    await ConnectAsync(_servers[_server]);
                isSent = true;
                await ExchangeAsync(open);
            }
            catch (Exception lost) when (IsConnectionFailure(lost))
            {
                Disconnect();
                if (failedAt == 0 || open.Count < before)
                {
                    failedAt = Stopwatch.GetTimestamp();
                    attempts = 0;
                }
                if (attempts >= _servers.Count && Stopwatch.GetElapsedTime(failedAt) > options.SessionTimeout)
                    throw Unavailable(open.Peek(), isSent, lost);
                foreach (var request in open)
                    request.IsRepeated |= isSent;
                _server = (_server + 1) % _servers.Count;
                await Task.Delay(s_pause);
            }
        }
        return all;
    }

    public async ValueTask DisposeAsync()
    {
        // The session owns nothing, and expires by itself if this fails.
        if (_output is not null)
            await ExchangeAsync(new([ZnodeRequest.Close()])).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Disconnect();
    }

    private void Disconnect()
    {
        _output?.Dispose();
        _output = _input = null;
    }

    private static bool IsConnectionFailure(Exception failure) =>
        failure is IOException or SocketException or TlsException or OperationCanceledException;

    private CommandException Unavailable(ZnodeRequest request, bool isSent, Exception cause)
    {
        string reason = cause switch
        {
            EndOfStreamException => "the server closed the connection",
            OperationCanceledException => "no response in time",
            _ => cause.Message.TrimEnd('.'),
        };
        return new(
            $"cannot access the znode {request.Path} at {_servers[_server]}: {reason}. "
                + (
                    isSent
                        ? $"Check that jute.maxbuffer allows a request of {request.Body.Length + 2 * sizeof(int)} bytes"
                        : "Check the TLS options, and list several members in --servers"
                ),
            1
        );
    }

    /// <summary>ZooKeeper's handshake has no cluster name, so a typed client checks it at the same address.</summary>
    private async Task CheckNameAsync(string address)
    {
        var single = options.Copy();
        (single.ConnectionString, single.IsHidden) = (address, true);
        await using var client = new ConnectedClient(single);
        try
        {
            await client.ConnectAsync();
        }
        catch (QuorateUnavailableException unused)
        {
            throw new IOException(client.ConnectionError, unused);
        }
    }

    private async Task ConnectAsync(string address)
    {
        if (options.ClusterName.Length > 0)
            await CheckNameAsync(address);
        using var timeout = new CancellationTokenSource(options.SessionTimeout);
        int colon = address.LastIndexOf(':');
        string host = address[..colon].Trim('[', ']');
        int port = int.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture);
        (_output, _) = await ClientStreams.ConnectAsync(host, port, options.Tls, timeout.Token);
        _input = new BufferedStream(_output, 64 * 1024);
        await ShakeHandsAsync(timeout.Token);
        ZnodeRequest[] setup = [.. _credentials.Select(ZnodeRequest.Authenticate), ZnodeRequest.Sync()];
        await ExchangeAsync(new(setup));
        foreach (var request in setup)
            request.Checked();
    }

    /// <summary>Resumes the session if it can, so that requests on the previous connection can no longer take effect.</summary>
    private async Task ShakeHandsAsync(CancellationToken timeout)
    {
        var hello = new ByteWriter(64);
        RequestWriter.ConnectFrame(hello, 0, (int)options.SessionTimeout.TotalMilliseconds, _session, _password, hasReadOnlyByte: false);
        await _output!.WriteAsync(hello.Array.AsMemory(0, hello.Length), timeout);
        var r = new JuteReader(await ReadFrameAsync(MaxHandshakeBytes, timeout));
        r.Int();
        (_session, _password) = r.Int() > 0 ? (r.Long(), r.Buffer(out _).ToArray()) : (0, _password);
        if (_session == 0)
            throw new IOException("the session has expired");
    }

    /// <summary>Reads while it writes, because a server stops reading from a client that leaves its replies unread.</summary>
    private async Task ExchangeAsync(Queue<ZnodeRequest> open)
    {
        var frames = new ByteWriter();
        int xid = 0;
        foreach (var request in open)
        {
            int id = request.Operation == OpCode.Auth ? ReservedXid.Auth : ++xid;
            RequestWriter.Frame(frames, id, request.Operation, request.Body.Written);
        }
        using var timeout = new CancellationTokenSource();
        var writing = _output!.WriteAsync(frames.Array.AsMemory(0, frames.Length), timeout.Token).AsTask();
        for (; open.TryPeek(out var request); open.Dequeue())
        {
            timeout.CancelAfter(options.SessionTimeout);
            byte[] reply = await ReadFrameAsync(Array.MaxLength, timeout.Token);
            request.Error = BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(ReplyHeaderBytes - sizeof(int)));
            request.Reply = reply.AsMemory(ReplyHeaderBytes);
            if (request.Error is ErrorCode.SessionExpired or ErrorCode.ConnectionLoss)
                throw new IOException("the session was lost");
        }
        await writing;
    }

    private async ValueTask<byte[]> ReadFrameAsync(int maxBytes, CancellationToken timeout)
    {
        await _input!.ReadExactlyAsync(_length, timeout);
        int length = BinaryPrimitives.ReadInt32BigEndian(_length);
        if (length < ReplyHeaderBytes || length > maxBytes)
            throw new IOException("the server does not use the ZooKeeper protocol");
        byte[] frame = new byte[length];
        await _input.ReadExactlyAsync(frame, timeout);
        return frame;
    }
}
