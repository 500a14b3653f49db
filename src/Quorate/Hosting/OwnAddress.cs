using System.Net;
using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>Chooses the address at which an instance listens, and the address that it gives to the others (joining.md §2).</summary>
internal static class OwnAddress
{
    private static readonly TimeSpan s_resolveTimeout = TimeSpan.FromSeconds(5);

    /// <param name="members">The addresses of the members that the instance knew before its restart.</param>
    /// <exception cref="QuorateConfigurationException">There is no address that other instances could dial.</exception>
    public static (Address Listen, string Advertised) Choose(QuorateOptions options, Address[] seeds, IEnumerable<IPEndPoint> members)
    {
        var listen =
            options.Peer.Length > 0 ? Address.Parse(options.Peer, out _)!.Value : new Address(FindOwnHost(seeds, members), seeds[0].Port);
        if (listen.Port == 0)
            throw new QuorateConfigurationException("peer: with 'join', the port must not be 0, because other instances have to find it");
        if (options.Advertise.Length > 0)
        {
            // A name may have a loopback address only on this machine, so it is not resolved.
            if (Address.Parse(options.Advertise, out _)!.Value.IsLoopback)
                RefuseOtherMachines("advertise", options.Advertise, seeds);
            return (listen, options.Advertise);
        }
        if (listen.Host is "0.0.0.0" or "::")
            return (listen, (listen with { Host = FindOwnHost(seeds, members, isIPv4Only: listen.Host != "::") }).ToString());
        if (options.Peer.Length > 0 && Resolve(listen) is [var bound, ..] && IPAddress.IsLoopback(bound.Address))
            RefuseOtherMachines("peer", options.Peer, seeds);
        return (listen, listen.ToString());
    }

    /// <summary>Waits up to five seconds for the lookups of the seeds, and returns their results.</summary>
    public static (IPEndPoint[] Found, string Failure)[] WaitForAll(Address[] seeds, NameLookup[] lookups)
    {
        Task.WaitAll(Array.ConvertAll(lookups, static lookup => lookup.Completion), s_resolveTimeout);
        return [.. seeds.Zip(lookups, ResultOf)];

        static (IPEndPoint[], string) ResultOf(Address seed, NameLookup lookup) =>
            lookup.Entry is null ? ([], $"{seed.Host}: {lookup.Failure.Text}") : (lookup.EndPoints(seed.Port), "");
    }

    /// <summary>Determines whether an address belongs to this machine.</summary>
    public static bool IsLocal(IPEndPoint at) => IPAddress.IsLoopback(at.Address) || at.Address.Equals(RouteTo(at));

    private static (IPEndPoint[] Found, string Failure)[] ResolveAll(Address[] seeds) =>
        WaitForAll(seeds, Array.ConvertAll(seeds, static seed => NameLookup.Start(seed.Host)));

    private static IPEndPoint[] Resolve(Address target) => ResolveAll([target])[0].Found;

    private static void RefuseOtherMachines(string setting, string loopback, Address[] seeds)
    {
        if (Array.FindAll(seeds, static seed => !Array.TrueForAll(Resolve(seed), IsLocal)) is [var remote, ..])
            throw new QuorateConfigurationException(
                $"{setting}: {loopback} is a loopback address here, but {remote} is on another machine, which could not dial it. "
                    + $"Remove '{setting}', or set it to an IP address that the other machines can reach"
            );
    }

    /// <summary>
    /// Returns the local address that leads to a seed, if possible to one on another machine: a machine's own name often has a loopback
    /// address, and .NET adds those of all interfaces. If no seed resolves, it tries the members, and then the host's own name.
    /// </summary>
    private static string FindOwnHost(Address[] seeds, IEnumerable<IPEndPoint> members, bool isIPv4Only = false)
    {
        IEnumerable<IPAddress> RoutesTo(IEnumerable<IPEndPoint> targets) =>
            targets
                .Where(at => !isIPv4Only || at.AddressFamily == AddressFamily.InterNetwork)
                .OrderBy(static at => (IsLocal(at), at.Address.IsIPv6LinkLocal, IPAddress.IsLoopback(at.Address), at.AddressFamily))
                .Select(RouteTo)
                .OfType<IPAddress>();
        var found = Array.ConvertAll(ResolveAll(seeds), static result => result.Found);
        Address[] unreachable = [.. seeds.Where((seed, i) => !seed.IsLoopback && !RoutesTo(found[i]).Any())];
        var own = RoutesTo(found.SelectMany(static all => all)).FirstOrDefault(at => unreachable.Length == 0 || !IPAddress.IsLoopback(at))
            ?? RoutesTo(members).FirstOrDefault(static at => !IPAddress.IsLoopback(at))
            ?? RoutesTo(Resolve(seeds[0] with { Host = Dns.GetHostName() })).FirstOrDefault(static at => !IPAddress.IsLoopback(at));
        return own?.ToString()
            ?? throw new QuorateConfigurationException(
                $"join: no {(isIPv4Only ? "IPv4 " : "")}network leads to {unreachable.FirstOrDefault(seeds[0])}, so this instance cannot "
                    + "choose its own address. Check the name, or set 'peer'"
            );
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
