using System.Net;
using System.Net.Sockets;
using Quorate.Commands;
using Quorate.Http;

namespace Quorate.Cli.Operate;

/// <summary>Finds the member on this machine for a command without addresses, when only one of the two default ports is open.</summary>
internal static class LocalMember
{
    public const int HttpPort = 8080;
    private const int ClientPort = 2181;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Determines whether HTTP must be found through the client port, as for an embedded member.</summary>
    public static bool HasOnlyClientPort() => IsClosed(HttpPort) && !IsClosed(ClientPort);

    /// <summary>
    /// Returns the default client port at another address of this machine, where an instance with --join listens, or null. A member with
    /// another port number is not used, because it may belong to another cluster.
    /// </summary>
    public static string? FindClientAddress()
    {
        if (!IsClosed(ClientPort) || IsClosed(HttpPort))
            return null;
        try
        {
            var http = new HttpEndpoint(false, new Address("127.0.0.1", HttpPort), "");
            var (status, _) = MemberHttpClient.StatusAsync(new([http], [], new()), http).GetAwaiter().GetResult();
            return IPEndPoint.TryParse(status.ZooKeeper, out var bound) && bound.Port == ClientPort && IsOwn(bound.Address)
                ? status.ZooKeeper
                : null;
        }
        catch (CommandException)
        {
            return null; // it is no member, so the command reports the closed client port
        }
    }

    /// <summary>A forwarded HTTP port leads to a member on another machine.</summary>
    private static bool IsOwn(IPAddress address) =>
        System
            .Net.NetworkInformation.NetworkInterface.GetAllNetworkInterfaces()
            .Any(adapter => adapter.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));

    private static bool IsClosed(int port)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.ConnectAsync(IPAddress.Loopback, port, timeout.Token).AsTask().GetAwaiter().GetResult();
            return false;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return failure is SocketException;
        }
    }
}
