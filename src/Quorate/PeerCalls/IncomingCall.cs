using Quorate.Transport.Sockets;

namespace Quorate.PeerCalls;

/// <summary>Receives one request at the peer port, and sends the reply.</summary>
/// <param name="answer">Handles the request of a remote address, off the event loop. It reports every failure in its reply.</param>
internal sealed class IncomingCall<TRequest, TReply>(
    CallProtocol<TRequest, TReply> protocol,
    SocketNetwork network,
    Func<TRequest, string, Task<TReply>> answer
) : IConnectionOwner
    where TRequest : class
    where TReply : class
{
    private static readonly WorkerThreads s_threads = new("quorate-calls", maxThreads: 8);

    private bool _hasRequest;
    private bool _isClosed;

    public void OnConnected(Connection connection)
    {
        // The caller opens the connection.
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (_hasRequest)
            return bytes.Length;
        if (!protocol.Request.TryRead(bytes, out var request))
            return 0;
        _hasRequest = true;
        if (request is null || s_threads.TryRun(() => ReplyAsync(connection, request)) is null)
            connection.Abort();
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason) => _isClosed = true;

    private async Task ReplyAsync(Connection connection, TRequest request)
    {
        var reply = await answer(request, connection.RemoteAddress).ConfigureAwait(false);
        network.Post(() =>
        {
            if (_isClosed)
                return;
            protocol.Reply.Send(connection, reply);
            connection.Close();
        });
    }
}
