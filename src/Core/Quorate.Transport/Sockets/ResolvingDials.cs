using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>Holds the dials of an event loop that wait for the addresses of a host name.</summary>
internal sealed class ResolvingDials(Wakeup wakeup)
{
    /// <summary>The lookup times out before the dial does, so that the reported cause is the name server.</summary>
    private const long TimeoutMicros = 1_500_000;

    private readonly List<(SocketConnection Connection, NameLookup Lookup, int Port, long Deadline)> _dials = [];

    public long NextWake => _dials.Count > 0 ? _dials[0].Deadline : Instant.Never;

    public void Add(SocketConnection connection, string host, int port)
    {
        var lookup = NameLookup.Start(host);
        _dials.Add((connection, lookup, port, BootClock.Micros() + TimeoutMicros));
        lookup.SignalWhenCompleted(wakeup);
    }

    public void Poll(long now)
    {
        for (int i = _dials.Count - 1; i >= 0; i--)
        {
            var (connection, lookup, port, deadline) = _dials[i];
            if (!lookup.Completion.IsCompleted && now < deadline)
                continue;
            _dials.RemoveAt(i);
            if (lookup.Entry is null)
                connection.Break(lookup.Failure);
            else
                ((IDial)connection).Dial(lookup.EndPoints(port));
        }
    }
}
