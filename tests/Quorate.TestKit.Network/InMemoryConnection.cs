namespace Quorate.TestKit.Network;

/// <summary>One end of a connection of an <see cref="InMemoryNetwork"/>.</summary>
internal sealed class InMemoryConnection(NetworkEndpoint endpoint) : Connection
{
    private readonly ByteWriter _unread = new();
    private bool _closing;

    public NetworkEndpoint Endpoint { get; } = endpoint;
    public InMemoryConnection? Other { get; set; }
    public bool IsOpen { get; private set; } = true;
    public override bool Reading { get; set; } = true;

    public override void Flush() => Endpoint.MarkFlushed(this);

    public override void Again() => Endpoint.Arrive(() => Receive([]));

    public override void Close()
    {
        _closing = true;
        Owner = null;
        Flush();
    }

    public override void Abort()
    {
        if (!IsOpen)
            return;
        Owner = null;
        End();
    }

    /// <summary>Resets the connection, as a network failure would. Both ends are notified.</summary>
    public void Break()
    {
        if (!IsOpen)
            return;
        Endpoint.Arrive(() => NotifyClosed(CloseReason.Reset));
        if (Other is { } other)
            other.Endpoint.Arrive(() => other.NotifyClosed(CloseReason.Reset));
    }

    internal void NotifyClosed(CloseReason reason)
    {
        if (!IsOpen)
            return;
        var owner = Owner;
        Owner = null;
        IsOpen = false;
        Endpoint.Connections.Remove(this);
        owner?.OnClosed(this, reason);
    }

    internal void Send()
    {
        if (!IsOpen || Other is not { } other)
            return;
        if (Output.Length > 0)
        {
            byte[] bytes = Output.Written.ToArray();
            Output.Clear();
            other.Endpoint.Arrive(() => other.Receive(bytes));
        }
        if (_closing)
            End();
    }

    internal void Receive(byte[] bytes)
    {
        if (!IsOpen || Owner is null)
            return;
        _unread.Bytes(bytes);
        int consumed = Owner.OnBytes(this, _unread.Written);
        if (IsOpen)
            _unread.Consume(consumed);
    }

    private void End()
    {
        IsOpen = false;
        Endpoint.Connections.Remove(this);
        if (Other is { } other)
            other.Endpoint.Arrive(() => other.NotifyClosed(CloseReason.Closed));
    }
}
