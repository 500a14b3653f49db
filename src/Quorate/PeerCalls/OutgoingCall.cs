using Quorate.Hosting;

namespace Quorate.PeerCalls;

/// <summary>Sends one request to a peer port, and receives the reply.</summary>
internal sealed class OutgoingCall<TRequest, TReply>(CallProtocol<TRequest, TReply> protocol, TRequest request) : IConnectionOwner
    where TRequest : class
    where TReply : class
{
    private readonly TaskCompletionSource<(TReply?, CloseReason)> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Connection? _connection;

    /// <summary>A network with TLS reports by itself that a dial was not accepted, sooner than any call times out.</summary>
    private volatile bool _dialsWithTls;

    /// <summary>Gets a value indicating whether the request may have arrived. It does not change after the call has ended.</summary>
    public bool WasSent { get; private set; }

    /// <summary>Returns the reply, or null and the reason why there is none.</summary>
    /// <param name="post">Runs an action on the event loop, unless that has ended.</param>
    /// <param name="network">Returns the network. It is called on the event loop.</param>
    public async Task<(TReply? Reply, CloseReason Failure)> RunAsync(
        Action<Action> post,
        Func<INetwork> network,
        string address,
        TimeSpan timeout
    )
    {
        post(() => Connect(network(), address));
        await ((Task)_outcome.Task.WaitAsync(timeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            if (
                _outcome.TrySetResult(
                    (null, WasSent || _dialsWithTls ? new(CloseKind.Unresponsive, "it does not respond") : CloseReason.NoAnswer)
                )
            )
                post(() => _connection?.Abort());
        return await _outcome.Task.ConfigureAwait(false);
    }

    public void OnConnected(Connection connection)
    {
        lock (_gate)
            (_connection, WasSent) = (connection, !_outcome.Task.IsCompleted);
        if (WasSent)
            protocol.Request.Send(connection, request);
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (!protocol.Reply.TryRead(bytes, out var reply))
            return 0;
        _connection = null;
        _outcome.Complete((reply, CloseReason.Other("it sent unrecognized data")));
        connection.Close();
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        _connection = null;
        _outcome.Complete((null, reason));
    }

    private void Connect(INetwork network, string address)
    {
        try
        {
            _dialsWithTls = network.DialsWithTls;
            _connection = network.Connect(address, this);
        }
        catch (NetworkException failure)
        {
            _outcome.Complete((null, failure.Reason));
        }
    }
}
