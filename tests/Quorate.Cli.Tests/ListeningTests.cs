using System.Net;
using System.Net.Sockets;
using Quorate.Commands;
using Quorate.Doors;

namespace Quorate.Cli.Tests;

/// <summary>Tests the check of a member's addresses that precedes its start.</summary>
public sealed class ListeningTests
{
    /// <summary>A TCP probe must not find a starting member open, and a client must see only refusals until the member listens.</summary>
    [Fact]
    public async Task The_check_accepts_no_connection()
    {
        var endPoint = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        var address = new Address("127.0.0.1", endPoint.Port);
        var connects = Task.Run(() =>
        {
            for (int i = 0; i < 5_000; i++)
            {
                using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                var failure = Assert.Throws<SocketException>(() => client.Connect(endPoint));
                Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
            }
        });
        while (!connects.IsCompleted)
            Assert.Null(Listening.Refusal("zookeeper", address));
        await connects;
    }

    /// <summary>A child process holds copies of all sockets for a moment, including the one with which the kit probes a port.</summary>
    [Fact]
    public async Task A_reserved_port_passes_the_check_while_processes_start()
    {
        var starts = Task.Run(static () =>
        {
            for (int i = 0; i < 100; i++)
                ChildProcess.Run(["true"]).AssertSuccess();
        });
        for (int i = 0; i < 1_000 && !starts.IsCompleted; i++)
            Assert.Null(Listening.Validate("peer", new Address("127.0.0.1", Ports.Free())));
        await starts;
    }
}
