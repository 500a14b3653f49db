using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate;
using Quorate.Shell;

namespace WebService.Tests;

public class OrdersTests
{
    /// <summary>Starts a real member in memory on a free port, which takes milliseconds and needs no container.</summary>
    [Fact]
    public async Task A_client_reaches_the_member()
    {
        await using var member = new QuorateMember(
            new QuorateOptions { Storage = "memory", ZooKeeper = "127.0.0.1:0" },
            NullLogger.Instance
        );
        member.Start();
        await member.Serving;

        // Pass `member.ZooKeeper` to the client of the code under test. This test only sends ZooKeeper's health check, "ruok".
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(member.ZooKeeper));
        await client.GetStream().WriteAsync("ruok"u8.ToArray());
        using var answer = new StreamReader(client.GetStream(), Encoding.ASCII);
        Assert.Equal("imok", await answer.ReadToEndAsync());
    }
}
