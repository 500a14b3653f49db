using System.Net;
using System.Net.Sockets;

namespace Quorate.Doors;

/// <summary>
/// Looks whether an address can be listened on, before anything is touched (DESIGN §8). Between this look and the real listening another
/// process may take it; then the real one says so.
/// </summary>
public static class Listening
{
    /// <summary>Null when it can; else one line that names the setting and what to do.</summary>
    public static string? Refusal(string setting, Address address)
    {
        try
        {
            var found = IPAddress.TryParse(address.Host, out var parsed) ? [parsed] : Dns.GetHostAddresses(address.Host);
            string? refusal = $"{setting}: the host of {address} has no address";
            foreach (var host in found)
                if ((refusal = Try(setting, address, new IPEndPoint(host, address.Port))) is null) return null;
            return refusal;
        }
        catch (SocketException unknown)
        {
            return unknown.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData
                ? $"{setting}: no such host: {address.Host}"
                : $"{setting}: the name {address.Host} cannot be resolved: {unknown.Message}";
        }
    }

    private static string? Try(string setting, Address address, IPEndPoint endPoint)
    {
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(endPoint); // without Listen, which would accept the connections of early clients and then reset them
            return null;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode switch
            {
                SocketError.AddressAlreadyInUse => $"{setting}: {address} is in use by another process",
                SocketError.AddressNotAvailable =>
                    $"{setting}: {address} is no address of this machine; take one of its own, or 0.0.0.0:{endPoint.Port} for all",
                SocketError.AccessDenied => $"{setting}: this user may not listen on {address}; ports from 1024 on are open to all users",
                _ => $"{setting}: cannot listen on {address}: {error.Message}",
            };
        }
    }
}
