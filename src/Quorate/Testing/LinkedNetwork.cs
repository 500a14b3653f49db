namespace Quorate.Testing;

/// <summary>
/// One machine's view of the test network. It uses real sockets, but closes and refuses connections to isolated machines. The connecting
/// side closes, so both sides notice. Used on its owner's thread, which <paramref name="post"/> posts to.
/// </summary>
internal sealed class LinkedNetwork(TestTopology topology, int machine, INetwork network, Action<Action> post) : INetwork
{
    private readonly List<(Connection Connection, int To)> _outgoing = [];
    private bool _hasPeerListener;

    public Connection Connect(string address, IConnectionOwner owner)
    {
        _outgoing.RemoveAll(static outgoing => outgoing.Connection.Owner is null);
        if (topology.Find(machine, address, out int to) is not { } bound)
        {
            var none = new NoConnection { RemoteAddress = address, Owner = owner };
            post(() => none.Owner?.OnClosed(none, CloseReason.NoRoute));
            return none;
        }
        var connection = network.Connect(bound, owner);
        _outgoing.Add((connection, to));
        return connection;
    }

    /// <summary>A member opens its peer port first, and then its client port.</summary>
    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        string bound = network.Listen(address, accept);
        topology.RegisterListener(machine, bound, toMembers: !_hasPeerListener);
        _hasPeerListener = true;
        return bound;
    }

    public void FlushPeers() => network.FlushPeers();

    /// <summary>Closes the connections to machines that are no longer reachable. Thread-safe.</summary>
    public void Cut() =>
        post(() =>
        {
            foreach (var (connection, to) in _outgoing.ToArray())
            {
                if (topology.AreLinked(machine, to))
                    continue;
                var owner = connection.Owner;
                connection.Abort();
                owner?.OnClosed(connection, CloseReason.NoRoute);
            }
            _outgoing.RemoveAll(outgoing => !topology.AreLinked(machine, outgoing.To));
        });

    /// <summary>A connection attempt that fails.</summary>
    private sealed class NoConnection : Connection
    {
        public override bool Reading { get; set; }

        public override void Flush() { }

        public override void Again() { }

        public override void Close() => Owner = null;

        public override void Abort() => Owner = null;
    }
}
