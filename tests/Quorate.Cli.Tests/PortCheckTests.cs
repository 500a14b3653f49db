using System.Net;
using System.Net.Sockets;
using Quorate.Commands;
using Quorate.Doors;

namespace Quorate.Cli.Tests;

/// <summary>Checks how the command finds out whether a port is free.</summary>
public sealed class PortCheckTests
{
    [Theory]
    [InlineData("127.0.0.1:7", "0.0.0.0:7", true), InlineData("0.0.0.0:7", "127.0.0.1:7", true), InlineData("[::1]:7", "[::]:7", true)]
    [InlineData("127.0.0.1:7", "127.0.0.1:7", true), InlineData("127.0.0.1:7", "127.0.0.2:7", false)]
    [InlineData("127.0.0.1:7", "0.0.0.0:8", false), InlineData("127.0.0.1:7", "[::]:7", false), InlineData("[::]:7", "127.0.0.1:7", true)]
    public void Listeners_overlap_if_a_connection_could_reach_either(string wanted, string existing, bool overlap) =>
        Assert.Equal(overlap, Listening.Overlap(IPEndPoint.Parse(wanted), IPEndPoint.Parse(existing)));

    /// <summary>Only with SO_REUSEADDR can a probe share a port, with a closed connection or with the member that follows it.</summary>
    [Fact]
    public void A_port_can_be_claimed_while_a_closed_connection_lingers_but_not_while_it_has_a_listener()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        using var client = new TcpClient(AddressFamily.InterNetwork);
        client.Connect(IPAddress.Loopback, port);
        listener.AcceptSocket().Dispose();
        Assert.False(PortClaims.TryClaim(port, 1));

        listener.Dispose();

        Wait.Until(() => PortClaims.TryClaim(port, 1), seconds: 20); // a starting child process may have a copy of either socket
    }
}
