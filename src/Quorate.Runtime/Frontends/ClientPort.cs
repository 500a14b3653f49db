using Quorate.Transport;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// One port for all clients. Whoever begins with a word of four bytes is handed to the face that has that word, or to the members' own link
/// for direct clients (pbft.md §7); everybody else is ZooKeeper's, whose requests begin with a length that no word has.
/// </summary>
/// <param name="first">ZooKeeper's face. It has every connection from the start: its limits, its patience and its figures hold for those
/// who say nothing yet.</param>
/// <param name="sessions">Says whether there are direct clients.</param>
/// <param name="others">The other faces by their words.</param>
internal sealed class ClientPort(IFace first, ISessions sessions, params (byte[] Word, IFace Face)[] others) : IFace
{
    internal const int WordBytes = 4;

    public IConnectionOwner? Accept(Connection connection)
    {
        if (first.Accept(connection) is not { } owner) return null;
        var newcomer = new Newcomer(this, owner);
        connection.Owner = newcomer;
        return newcomer;
    }

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) => first.Event(type, path, zxid, access);

    public void Changing(int row) => first.Changing(row);

    public void Removing(int row) => first.Removing(row);

    public void HangUpAll(string reason)
    {
        first.HangUpAll(reason);
        foreach (var (_, face) in others) face.HangUpAll(reason);
    }

    public void Pump(Instant now)
    {
        first.Pump(now);
        foreach (var (_, face) in others) face.Pump(now);
    }

    public long NextWake
    {
        get
        {
            long wake = first.NextWake;
            foreach (var (_, face) in others) wake = Math.Min(wake, face.NextWake);
            return wake;
        }
    }

    public void WindowOpened()
    {
        first.WindowOpened();
        foreach (var (_, face) in others) face.WindowOpened();
    }

    /// <summary>Whose word this is; null: nobody's. <paramref name="mayBe"/>: more bytes could make it one.</summary>
    internal Func<Connection, IConnectionOwner?>? Find(ReadOnlySpan<byte> begin, out bool mayBe)
    {
        mayBe = false;
        int length = begin.Length;
        if (length > WordBytes) begin = begin[..WordBytes];
        foreach (var (word, face) in others)
        {
            if (!word.AsSpan().StartsWith(begin)) continue;
            if (length >= WordBytes + face.HeadBytes) return face.Accept;
            mayBe = true;
        }
        if (sessions.Direct is not { } direct || !ClientLink.Word.StartsWith(begin)) return null;
        if (begin.Length == WordBytes) return direct;
        mayBe = true;
        return null;
    }
}

/// <summary>Owns a connection until its first bytes say whose it is.</summary>
internal sealed class Newcomer(ClientPort port, IConnectionOwner owner) : IConnectionOwner
{
    public void OnConnected(Connection connection)
    {
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        var accept = port.Find(bytes, out bool mayBe);
        if (mayBe) return 0; // ZooKeeper understands nothing that is shorter, either
        if (accept is null)
        {
            connection.Owner = owner;
            return owner.OnBytes(connection, bytes);
        }
        owner.OnClosed(connection, ""); // for ZooKeeper's face it came and went without a word
        if (accept(connection) is not { } other)
        {
            connection.Close();
            return bytes.Length;
        }
        connection.Owner = other;
        return ClientPort.WordBytes + (bytes.Length > ClientPort.WordBytes ? other.OnBytes(connection, bytes[ClientPort.WordBytes..]) : 0);
    }

    public void OnClosed(Connection connection, string reason) => owner.OnClosed(connection, reason);
}
