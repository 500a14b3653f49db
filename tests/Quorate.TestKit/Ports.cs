using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Quorate.TestKit;

/// <summary>Reserves loopback TCP ports until the test process exits, so that a killed member finds its port free when it restarts.</summary>
/// <remarks>
/// A reservation holds the UDP port with the same number. Other test processes and the local clusters of the command follow the same
/// convention. The range lies below the ephemeral ports, so an outgoing connection cannot take a reserved port.
/// </remarks>
public static class Ports
{
    /// <summary>Browsers refuse to connect to port 10080, and to no higher one.</summary>
    private const int First = 10_081;
    private const int End = 32_000;

    private static readonly ConcurrentBag<Socket> s_reservations = [];

    /// <summary>Reserves one port.</summary>
    public static int Free() => FreeRange(1);

    /// <summary>Reserves several ports, which need not be consecutive.</summary>
    public static int[] Free(int count) => [.. Enumerable.Range(0, count).Select(static _ => Free())];

    /// <summary>Reserves consecutive ports, and returns the first.</summary>
    public static int FreeRange(int count)
    {
        for (int attempt = 0; attempt < 1000; attempt++)
        {
            int first = Random.Shared.Next(First, End - count);
            if (Enumerable.Range(first, count).All(TryReserve))
                return first;
        }
        throw new InvalidOperationException($"Found no {count} consecutive free ports from {First} to {End}.");
    }

    private static bool TryReserve(int port)
    {
        if (TryBind(SocketType.Dgram, port) is not { } reservation)
            return false;
        s_reservations.Add(reservation);
        using var probe = TryBind(SocketType.Stream, port);
        return probe is not null;
    }

    private static Socket? TryBind(SocketType type, int port)
    {
        // .NET sets SO_REUSEADDR only if TCP is named. Without it, a probe that a starting process has inherited would block the port.
        var socket = new Socket(AddressFamily.InterNetwork, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException taken) when (taken.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            socket.Dispose();
            return null;
        }
    }
}
