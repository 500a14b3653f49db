using System.Net;
using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>Chooses the address at which an instance listens, and the address that it gives to the others (joining.md §2).</summary>
internal static class OwnAddress
{
    private static readonly TimeSpan s_resolveTimeout = TimeSpan.FromSeconds(5);

    /// <exception cref="QuorateConfigurationException">There is no address that other instances could dial.</exception>
    public static (Address Listen, string Advertised) Choose(QuorateOptions options, Address[] seeds)
    {
        var listen =
            options.Peer.Length > 0 ? Address.Parse(options.Peer, out _)!.Value : new Address(FindOwnHost(options, seeds), seeds[0].Port);
        if (listen.Port == 0)
            throw new QuorateConfigurationException("peer: with 'join', the port must not be 0, because other instances have to find it");
        var advertised =
            listen.Host is "0.0.0.0" or "::" && options.Advertise.Length == 0
                ? new Address(FindOwnHost(options, seeds), listen.Port)
                : listen;
        return (listen, options.Advertise.Length > 0 ? options.Advertise : advertised.ToString());
    }

    public static async Task<(IPEndPoint[] Found, string Failure)> ResolveAsync(Address seed)
    {
        using var timeout = new CancellationTokenSource(s_resolveTimeout);
        try
        {
            return (await Endpoints.ResolveAsync(seed.Host, seed.Port, timeout.Token).ConfigureAwait(false), "");
        }
        catch (NetworkException failure)
        {
            return ([], $"{seed.Host}: {failure.Message}");
        }
    }

    /// <summary>
    /// Returns the local address that leads to a seed. A name may list no instance yet, so the host's own name comes last. It often has a
    /// loopback address, which other instances could not dial.
    /// </summary>
    private static string FindOwnHost(QuorateOptions options, Address[] seeds) =>
        seeds
            .SelectMany(RoutesTo)
            .Concat(RoutesTo(new Address(Dns.GetHostName(), seeds[0].Port)).Where(static own => !IPAddress.IsLoopback(own)))
            .FirstOrDefault()
            ?.ToString()
        ?? throw new QuorateConfigurationException(
            $"join: no network leads to {options.Join}, so this instance cannot choose its own address. Check the name, or set 'peer'"
        );

    private static IEnumerable<IPAddress> RoutesTo(Address target)
    {
        foreach (var found in ResolveAsync(target).GetAwaiter().GetResult().Found.OrderBy(static at => at.AddressFamily))
            if (RouteTo(found) is { } own)
                yield return own;
    }

    /// <summary>Connecting a datagram socket sends nothing, and only looks up the route.</summary>
    private static IPAddress? RouteTo(IPEndPoint target)
    {
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(target);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null; // the caller tries the next address
        }
    }
}
