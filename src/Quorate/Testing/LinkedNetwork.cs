namespace Quorate.Testing;

/// <summary>
/// The network as one machine has it: real sockets, of which those to machines that are cut off end, and no new ones come about. Whoever
/// dials ends the connection, so both sides hear of it. Used by its owner's thread, to which <paramref name="post"/> leads.
/// </summary>
internal sealed class LinkedNetwork(Links links, int machine, INetwork network, Action<Action> post) : INetwork
{
    private const string NoRoute = "no route to host";
    private readonly List<(Connection Connection, int To)> _dialled = [];
    private bool _hearsMembers;

    public Connection Connect(string address, IConnectionOwner owner)
    {
        _dialled.RemoveAll(static dialled => dialled.Connection.Owner is null);
        if (links.Find(machine, address, out int to) is not { } bound)
        {
            var none = new NoConnection { RemoteAddress = address, Owner = owner };
            post(() => none.Owner?.OnClosed(none, NoRoute));
            return none;
        }
        var connection = network.Connect(bound, owner);
        _dialled.Add((connection, to));
        return connection;
    }

    /// <summary>A member listens to the other members first, and then to clients.</summary>
    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        string bound = network.Listen(address, accept);
        links.Listens(machine, bound, toMembers: !_hearsMembers);
        _hearsMembers = true;
        return bound;
    }

    public void FlushPeers() => network.FlushPeers();

    /// <summary>From any thread: ends the connections to machines that are not reached any more.</summary>
    public void Cut() => post(() =>
    {
        foreach (var (connection, to) in _dialled.ToArray())
        {
            if (links.AreLinked(machine, to)) continue;
            var owner = connection.Owner;
            connection.Abort();
            owner?.OnClosed(connection, NoRoute);
        }
        _dialled.RemoveAll(dialled => !links.AreLinked(machine, dialled.To));
    });

    /// <summary>An attempt that comes to nothing.</summary>
    private sealed class NoConnection : Connection
    {
        public override bool Reading { get; set; }

        public override void Flush() { }

        public override void Again() { }

        public override void Close() => Owner = null;

        public override void Abort() => Owner = null;
    }
}
