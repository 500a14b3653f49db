namespace Quorate.Testing;

/// <summary>One end of a connection of an <see cref="InProcessNetwork"/>.</summary>
internal sealed class InProcessConnection(InProcessNetwork network) : Connection
{
    private byte[] _input = [];
    private bool _isReading = true;
    private bool _isFlushing;
    private bool _isClosed;

    public InProcessConnection? Peer { get; set; }

    public override bool Reading
    {
        get => _isReading;
        set
        {
            if (value && !_isReading)
                Again();
            _isReading = value;
        }
    }

    public void Accept(Func<Connection, IConnectionOwner?> accept)
    {
        Peer!.Post(static peer => peer.Owner?.OnConnected(peer));
        if ((Owner = accept(this)) is null)
            Abort();
    }

    public override void Flush()
    {
        if (!_isFlushing)
            network.Post(Send);
        _isFlushing = true;
    }

    /// <summary>Posts from another thread, because a loop runs its own posts in the same turn, whose budget the owner has spent.</summary>
    public override void Again() => ThreadPool.UnsafeQueueUserWorkItem(_ => network.Post(Deliver), null);

    public override void Close()
    {
        Send();
        Abort();
    }

    public override void Abort()
    {
        if (!_isClosed)
            NotifyPeer(CloseReason.Closed);
        (_isClosed, Owner) = (true, null);
    }

    /// <summary>Reports the end of the connection to the other side. Thread-safe.</summary>
    public void NotifyPeer(CloseReason reason)
    {
        network.Forget(this);
        Peer?.Post(peer =>
        {
            var owner = peer.Owner;
            peer.Abort();
            owner?.OnClosed(peer, reason);
        });
    }

    private void Post(Action<InProcessConnection> work) => network.Post(() => work(this));

    private void Send()
    {
        _isFlushing = false;
        if (_isClosed || Output.Length == 0)
            return;
        byte[] bytes = Output.Written.ToArray();
        Output.Clear();
        Peer!.Post(peer => peer.Receive(bytes));
    }

    private void Receive(byte[] bytes)
    {
        _input = _input.Length == 0 ? bytes : [.. _input, .. bytes];
        if (_isReading)
            Deliver();
    }

    private void Deliver()
    {
        if (Owner is { } owner)
            _input = _input[owner.OnBytes(this, _input)..];
    }
}
