namespace Quorate.Transport.Sockets;

/// <summary>
/// Observes all network input and output in order, on the event loop, for the flight recorder. Without a tap, the network pays only for a
/// null check.
/// </summary>
internal abstract class NetworkTap
{
    /// <summary>Called when a listener starts. Its connections are reported with the same <paramref name="accept"/>.</summary>
    public abstract void Listening(Func<Connection, IConnectionOwner?> accept);

    /// <summary>Called for an accepted connection, before it has an owner.</summary>
    public abstract void Accepted(Connection connection, Func<Connection, IConnectionOwner?> accept);

    public abstract void Dialed(Connection connection);

    public abstract void Connected(Connection connection);

    /// <summary>Called with newly received bytes, before the owner sees them.</summary>
    public abstract void Read(Connection connection, ReadOnlySpan<byte> fresh);

    /// <summary>Called before the owner receives its unconsumed input again.</summary>
    public abstract void Again(Connection connection);

    public abstract void Closed(Connection connection, CloseReason reason);

    /// <summary>Called when a closing connection is dropped because its remaining output is not being read.</summary>
    public abstract void Dropped(Connection connection);

    /// <summary>Called with newly appended output, before it is sent.</summary>
    public abstract void Output(Connection connection, ReadOnlySpan<byte> fresh);

    /// <summary>Called after a partial send, with the length of the output and the number of unsent bytes.</summary>
    public abstract void Left(Connection connection, int length, int unsent);

    /// <summary>Called when the socket accepted more data between two sends. It supersedes the last <see cref="Left"/>.</summary>
    public abstract void Took(Connection connection, int length, int unsent);

    /// <summary>Called after the last send of a turn.</summary>
    public abstract void Flushed();
}

/// <summary>The state of an open connection between turns, as stored at the start of a recording.</summary>
/// <param name="Connection">The connection.</param>
/// <param name="Held">The bytes that its owner has not consumed.</param>
/// <param name="Sent">The number of output bytes already sent.</param>
/// <param name="Tapped">The number of output bytes that the tap has seen.</param>
/// <param name="Begun">Whether its owner has consumed anything.</param>
/// <param name="Connecting">Whether the dial is still in progress.</param>
/// <param name="Closing">Whether it closes once its output is sent.</param>
internal readonly record struct ConnectionState(
    Connection Connection,
    ReadOnlyMemory<byte> Held,
    int Sent,
    int Tapped,
    bool Begun,
    bool Connecting,
    bool Closing
);
