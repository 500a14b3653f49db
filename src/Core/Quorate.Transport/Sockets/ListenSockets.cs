using System.Net;
using System.Net.Sockets;

namespace Quorate.Transport.Sockets;

/// <summary>Binds TCP sockets, so that [::] means all addresses of the machine in both families.</summary>
internal static class ListenSockets
{
    /// <summary>Replaces [::] with 0.0.0.0 on a machine without IPv6.</summary>
    public static IPAddress Supported(IPAddress address) =>
        address.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6 ? IPAddress.Any : address;

    /// <exception cref="SocketException">The address is not available.</exception>
    public static Socket Bind(IPEndPoint endPoint)
    {
        var address = Supported(endPoint.Address);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(new IPEndPoint(address, endPoint.Port));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
