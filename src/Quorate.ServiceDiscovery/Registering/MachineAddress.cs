using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Quorate.ServiceDiscovery;

/// <summary>Chooses the address that replaces a wildcard. A machine's first interface is often a container bridge or a VPN.</summary>
internal static class MachineAddress
{
    /// <summary>Returns the local address that leads to the cluster, or otherwise that of an interface with a gateway.</summary>
    public static async Task<string> FindAsync(QuorateClient client, bool isIPv4Only, CancellationToken cancellationToken)
    {
        bool IsUsable(IPAddress ip) =>
            !IPAddress.IsLoopback(ip) && !ip.IsIPv6LinkLocal && (!isIPv4Only || ip.AddressFamily == AddressFamily.InterNetwork);

        foreach (var peer in await client.Members.ListAsync(cancellationToken).ConfigureAwait(false))
            if (peer.IsMember && await RouteToAsync(peer.Address, cancellationToken).ConfigureAwait(false) is { } local && IsUsable(local))
                return local.ToString();
        return NetworkInterface
            .GetAllNetworkInterfaces()
            .Where(static one => one.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
            .Select(static one => one.GetIPProperties())
            .OrderBy(static one => one.GatewayAddresses.Count == 0)
            .SelectMany(static one => one.UnicastAddresses.Select(static at => at.Address).OrderBy(static ip => ip.AddressFamily))
            .FirstOrDefault(IsUsable, IPAddress.Loopback)
            .ToString();
    }

    public static bool IsLocal(string host) =>
        IPAddress.TryParse(host, out var ip)
        && NetworkInterface.GetAllNetworkInterfaces().Any(one => one.GetIPProperties().UnicastAddresses.Any(at => at.Address.Equals(ip)));

    /// <summary>Looks up a route by connecting a datagram socket, which sends nothing.</summary>
    private static async Task<IPAddress?> RouteToAsync(string address, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate("udp://" + address, UriKind.Absolute, out var target) || target.Port <= 0)
            return null;
        try
        {
            using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(target.IdnHost, target.Port, cancellationToken).ConfigureAwait(false);
            var local = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return local.IsIPv4MappedToIPv6 ? local.MapToIPv4() : local;
        }
        catch (SocketException)
        {
            return null; // the caller tries the next member
        }
    }
}
