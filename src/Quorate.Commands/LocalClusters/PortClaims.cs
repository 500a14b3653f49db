using System.Net;
using System.Net.Sockets;
using Quorate.Doors;

namespace Quorate.Commands;

/// <summary>
/// Reserves loopback ports for local members. A TCP port is free while its member is down, so this process holds the UDP port with the same
/// number to keep other Quorate processes from choosing it.
/// </summary>
internal static class PortClaims
{
    // The range lies below the ephemeral ports, so an outgoing connection cannot take a killed member's port.
    // It begins above 10080, which browsers refuse.
    private const int First = 10_081;
    private const int End = 32_000;

    private static readonly List<Socket> s_held = [];

    /// <summary>Reserves consecutive ports and returns the first, or null if no free range was found.</summary>
    public static int? Claim(int count)
    {
        for (int tries = 0; tries < 1000; tries++)
        {
            int at = Random.Shared.Next(First, End - count);
            if (TryClaim(at, count))
                return at;
        }
        return null;
    }

    internal static bool TryClaim(int at, int count)
    {
        var claims = new List<Socket>();
        for (int port = at; port < at + count && Reserve(port) is { } claim; port++)
        {
            if (Listening.Validate("port", new Address("127.0.0.1", port)) is null)
                claims.Add(claim);
            else
                claim.Dispose();
        }
        if (claims.Count < count)
        {
            claims.ForEach(static claim => claim.Dispose());
            return false;
        }
        lock (s_held)
            s_held.AddRange(claims);
        return true;
    }

    /// <summary>Returns a bound UDP socket, or null if the port is reserved.</summary>
    private static Socket? Reserve(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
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
