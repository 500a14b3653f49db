namespace Quorate.Client.Tests.Support;

/// <summary>Throws from a client's connections, as a failed allocation would in the middle of a turn.</summary>
internal sealed class FailingNetwork
{
    private int _operationsLeft;

    /// <summary>Gets whether the planned exception has been thrown.</summary>
    public bool HasFailed => Volatile.Read(ref _operationsLeft) <= 0;

    /// <summary>Plans one exception for this number of operations from now.</summary>
    public void FailAfter(int operations) => Volatile.Write(ref _operationsLeft, operations);

    public INetwork Wrap(INetwork sockets, Action<Action> post) => new Network(this, sockets);

    private void Operate()
    {
        if (Interlocked.Decrement(ref _operationsLeft) == 0)
            throw new InsufficientMemoryException();
    }

    private sealed class Network(FailingNetwork faults, INetwork sockets) : INetwork
    {
        public Connection Connect(string address, IConnectionOwner owner)
        {
            faults.Operate();
            var connection = new FailingConnection(faults) { Owner = owner, RemoteAddress = address };
            connection.Socket = sockets.Connect(address, connection);
            return connection;
        }

        public string Listen(string address, Func<Connection, IConnectionOwner?> accept) => throw new NotSupportedException();
    }

    private sealed class FailingConnection(FailingNetwork faults) : Connection, IConnectionOwner
    {
        public Connection Socket { get; set; } = null!;

        public override bool Reading { get; set; } = true;

        public override void Flush()
        {
            faults.Operate();
            Socket.Output.Bytes(Output.Written);
            Output.Clear();
        }

        public override void Again() => Socket.Again();

        public override void Close() => Socket.Close();

        public override void Abort() => Socket.Abort();

        public void OnConnected(Connection connection) => Owner!.OnConnected(this);

        public void OnClosed(Connection connection, CloseReason reason) => Owner!.OnClosed(this, reason);

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            faults.Operate();
            return Owner!.OnBytes(this, bytes);
        }
    }
}
