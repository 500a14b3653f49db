using Quorate.Transport;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// Routes each connection on the shared client port by its four-byte protocol prefix, to another frontend or to the link for direct clients
/// (pbft.md §7). All other connections belong to ZooKeeper, whose length prefix never matches one of these.
/// </summary>
/// <param name="first">The ZooKeeper frontend. It owns each new connection, so its limits, timeout and metrics apply until the prefix
/// arrives.</param>
/// <param name="sessions">Supplies the handler for direct clients, if any.</param>
/// <param name="others">The other frontends, by prefix.</param>
internal sealed class ClientPort(IFrontend first, ISessions sessions, params (byte[] Word, IFrontend Face)[] others) : IFrontend
{
    internal const int PrefixBytes = 4;

    public IConnectionOwner? Accept(Connection connection)
    {
        if (first.Accept(connection) is not { } owner)
            return null;
        var newcomer = new UnroutedConnection(this, owner);
        connection.Owner = newcomer;
        return newcomer;
    }

    public bool IsCongested => first.IsCongested;

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) => first.Event(type, path, zxid, access);

    public void Changing(int row) => first.Changing(row);

    public void Removing(int row) => first.Removing(row);

    public void DisconnectAll(string reason)
    {
        first.DisconnectAll(reason);
        foreach (var (_, frontend) in others)
            frontend.DisconnectAll(reason);
    }

    public void BeginReading()
    {
        foreach (var (_, frontend) in others)
            frontend.BeginReading();
    }

    public void Poll(Instant now)
    {
        first.Poll(now);
        foreach (var (_, frontend) in others)
            frontend.Poll(now);
    }

    public long NextWake
    {
        get
        {
            long wake = first.NextWake;
            foreach (var (_, frontend) in others)
                wake = Math.Min(wake, frontend.NextWake);
            return wake;
        }
    }

    public void WindowOpened()
    {
        first.WindowOpened();
        foreach (var (_, frontend) in others)
            frontend.WindowOpened();
    }

    /// <summary>
    /// Finds the handler for a prefix, or returns <see langword="null"/>. <paramref name="mayBe"/> is set if more bytes could still match.
    /// </summary>
    internal Func<Connection, IConnectionOwner?>? Find(ReadOnlySpan<byte> begin, out bool mayBe)
    {
        mayBe = false;
        int length = begin.Length;
        if (length > PrefixBytes)
            begin = begin[..PrefixBytes];
        foreach (var (word, frontend) in others)
        {
            if (!word.AsSpan().StartsWith(begin))
                continue;
            if (length >= PrefixBytes + frontend.HeadBytes)
                return frontend.Accept;
            mayBe = true;
        }
        if (sessions.Direct is not { } direct || !ClientLink.Magic.StartsWith(begin))
            return null;
        if (begin.Length == PrefixBytes)
            return direct;
        mayBe = true;
        return null;
    }
}

/// <summary>Owns a new connection until its first bytes identify the protocol.</summary>
internal sealed class UnroutedConnection(ClientPort port, IConnectionOwner owner) : IConnectionOwner
{
    public void OnConnected(Connection connection) { }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        var accept = port.Find(bytes, out bool mayBe);
        if (mayBe)
            return 0; // ZooKeeper understands nothing that is shorter, either
        if (accept is null)
        {
            connection.Owner = owner;
            return owner.OnBytes(connection, bytes);
        }
        owner.OnClosed(connection, CloseReason.None); // the ZooKeeper frontend sees a connection that closed without sending
        if (accept(connection) is not { } other)
        {
            connection.Close();
            return bytes.Length;
        }
        connection.Owner = other;
        return ClientPort.PrefixBytes
            + (bytes.Length > ClientPort.PrefixBytes ? other.OnBytes(connection, bytes[ClientPort.PrefixBytes..]) : 0);
    }

    public void OnClosed(Connection connection, CloseReason reason) => owner.OnClosed(connection, reason);
}
