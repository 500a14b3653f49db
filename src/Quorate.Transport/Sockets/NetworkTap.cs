namespace Quorate.Transport.Sockets;

/// <summary>Hears, on the strand and in order, everything that comes in through the network's doors and what leaves through them: what a flight recorder keeps. Absent, the door pays one look at a field.</summary>
internal abstract class NetworkTap
{
    /// <summary>A listener stands; its connections are told with the same <paramref name="accept"/>.</summary>
    public abstract void Listening(Func<Connection, IConnectionOwner?> accept);

    /// <summary>Before its owner is asked for.</summary>
    public abstract void Accepted(Connection connection, Func<Connection, IConnectionOwner?> accept);

    public abstract void Dialled(Connection connection);

    public abstract void Connected(Connection connection);

    /// <summary>New bytes, before the owner sees them behind those that it left.</summary>
    public abstract void Read(Connection connection, ReadOnlySpan<byte> fresh);

    /// <summary>The owner is called once more with what it left.</summary>
    public abstract void Again(Connection connection);

    public abstract void Closed(Connection connection, string reason);

    /// <summary>A closing connection whose rest nobody takes is dropped.</summary>
    public abstract void Dropped(Connection connection);

    /// <summary>What was appended to its output since the last time, before it is sent.</summary>
    public abstract void Output(Connection connection, ReadOnlySpan<byte> fresh);

    /// <summary>A send left something: so long its output stands now, and so many bytes of it are unsent.</summary>
    public abstract void Left(Connection connection, int length, int unsent);

    /// <summary>The socket took more between two sends: what <see cref="Left"/> said is replaced.</summary>
    public abstract void Took(Connection connection, int length, int unsent);

    /// <summary>The turn's last send was made: nothing is in the middle of anything.</summary>
    public abstract void Flushed();
}

/// <summary>An open connection between two turns, as an opening of a record keeps it.</summary>
/// <param name="Connection">Itself.</param>
/// <param name="Held">What its owner has not consumed.</param>
/// <param name="Sent">How much of its output is sent already.</param>
/// <param name="Tapped">How much of its output the tap has heard.</param>
/// <param name="Begun">Its owner has consumed something.</param>
/// <param name="Connecting">The dial has not ended.</param>
/// <param name="Closing">It closes when its output is sent.</param>
internal readonly record struct ConnectionState(Connection Connection, ReadOnlyMemory<byte> Held, int Sent, int Tapped, bool Begun, bool Connecting, bool Closing);
