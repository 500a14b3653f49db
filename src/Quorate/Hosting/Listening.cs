using System.ComponentModel;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Doors;

/// <summary>Checks that a listen address is available before a member changes anything on disk.</summary>
/// <remarks>
/// Another process can still take the address after the check. The member then reports the error when it starts to listen.
/// </remarks>
public static class Listening
{
    /// <summary>
    /// Checks whether this process can listen on an address. This method is equivalent to <see cref="Validate"/>; use that one instead.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static string? Refusal(string setting, Address address) => Validate(setting, address);

    /// <summary>Checks whether this process can listen on an address.</summary>
    /// <param name="setting">The name of the setting that the address came from, for the error message.</param>
    /// <param name="address">The address to check.</param>
    /// <returns>A one-line error, or <see langword="null"/> if the address is available.</returns>
    public static string? Validate(string setting, Address address)
    {
        try
        {
            var found = IPAddress.TryParse(address.Host, out var parsed) ? [parsed] : Dns.GetHostAddresses(address.Host);
            string? refusal = $"{setting}: the host name in {address} does not resolve to an IP address";
            foreach (var host in found)
            {
                refusal = Try(setting, address, new IPEndPoint(host, address.Port));
                if (refusal is null)
                    return null;
            }
            return refusal;
        }
        catch (SocketException unknown)
        {
            return unknown.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData
                ? $"{setting}: no such host: {address.Host}"
                : $"{setting}: the name {address.Host} cannot be resolved: {unknown.Message}";
        }
    }

    /// <summary>Determines whether two listeners would compete for the same connections.</summary>
    internal static bool Overlap(IPEndPoint wanted, IPEndPoint existing) =>
        wanted.Port == existing.Port
        && (wanted.AddressFamily == existing.AddressFamily || wanted.Address.Equals(IPAddress.IPv6Any))
        && (wanted.Address.Equals(existing.Address) || IsWildcard(wanted.Address) || IsWildcard(existing.Address));

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Windows and macOS can bind 127.0.0.1 while another process listens on 0.0.0.0, and the reverse.</summary>
    private static bool HasOverlappingListener(IPEndPoint wanted)
    {
        if (!OperatingSystem.IsWindows() && !OperatingSystem.IsMacOS())
            return false;
        var (any, loopback) =
            wanted.AddressFamily == AddressFamily.InterNetwork
                ? (IPAddress.Any, IPAddress.Loopback)
                : (IPAddress.IPv6Any, IPAddress.IPv6Loopback);
        try
        {
            Probe(new IPEndPoint(IsWildcard(wanted.Address) ? loopback : any, wanted.Port));
            if (wanted.Address.Equals(IPAddress.IPv6Any))
                Probe(new IPEndPoint(IPAddress.Loopback, wanted.Port));
            return false;
        }
        catch (SocketException)
        {
            // The wildcard can also be unavailable because of a listener on a third address, which is no conflict.
            return IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(existing => Overlap(wanted, existing));
        }
    }

    /// <summary>Binds without listening, which would accept the connections of early clients and then reset them.</summary>
    private static void Probe(IPEndPoint endPoint) => ListenSockets.Bind(endPoint).Dispose();

    private static string? Try(string setting, Address address, IPEndPoint endPoint)
    {
        string inUse = $"{setting}: {address} is in use by another process";
        try
        {
            Probe(endPoint);
            return HasOverlappingListener(endPoint) ? inUse : null;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode switch
            {
                SocketError.AddressAlreadyInUse => inUse,
                SocketError.AddressNotAvailable => $"{setting}: {address} is not an address of this machine; use a local address, "
                    + $"or 0.0.0.0:{endPoint.Port} for all addresses",
                SocketError.AccessDenied when OperatingSystem.IsWindows() =>
                    $"{setting}: {address} is reserved by another process or by Windows; use another port "
                        + "(netsh interface ipv4 show excludedportrange tcp lists the reserved ranges)",
                SocketError.AccessDenied => $"{setting}: this user may not listen on {address}; use a port of 1024 or higher",
                _ => $"{setting}: cannot listen on {address}: {error.Message}",
            };
        }
    }
}
