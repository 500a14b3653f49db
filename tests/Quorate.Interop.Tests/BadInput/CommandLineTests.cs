using System.Net;
using System.Net.Sockets;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>Checks that invalid arguments are refused with a clear message.</summary>
public sealed class CommandLineTests
{
    [Fact]
    public void An_invalid_flag_command_or_setting_is_refused()
    {
        var data = Path.Combine(Scratch.NewDirectory(), "data");
        Refusals.Refused(["--nope"], Refusals.Serve(data, "--nope"));
        Refusals.Refused(["serv"], "serv");
        Refusals.Refused(["tickTim"], Refusals.Serve(data, "--set", "tickTim=2000"));
        Refusals.Refused(["tickTime", "soon"], Refusals.Serve(data, "--set", "tickTime=soon"));
        Refusals.Refused(["jute.maxbuffer", "8388609", "to 8388608"], Refusals.Serve(data, "--set", "jute.maxbuffer=8388609"));
        Refusals.Refused(["segmentBytes"], Refusals.Serve(data, "--set", "segmentBytes=4096"));
        Refusals.Refused(["storage"], Refusals.Serve(data, "--storage", "paper"));
        Assert.False(Directory.Exists(data), "a refused start touched the data directory");
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("127.0.0.1:99999")]
    [InlineData("127.0.0.1:x")]
    [InlineData("no such host:2181")]
    [InlineData("")]
    public void An_invalid_address_is_refused(string address)
    {
        var data = Path.Combine(Scratch.NewDirectory(), "data");
        Refusals.Refused(["zookeeper"], "serve", "--data", data, "--zookeeper", address, "--http", "none");
        Assert.False(Directory.Exists(data));
    }

    [Fact]
    public void An_address_of_another_machine_is_refused() =>
        // 192.0.2.0/24 is reserved for documentation (RFC 5737), so it cannot be bound.
        Refusals.Refused(
            ["192.0.2.1"],
            "serve",
            "--data",
            Path.Combine(Scratch.NewDirectory(), "data"),
            "--zookeeper",
            "192.0.2.1:2181",
            "--http",
            "none"
        );

    [Theory]
    [InlineData("1=127.0.0.1:{a},1=127.0.0.1:{b}", "1")]
    [InlineData("1=127.0.0.1:{a},2=127.0.0.1:{a}", "{a}")]
    [InlineData("2=127.0.0.1:{a},3=127.0.0.1:{b}", "id")]
    [InlineData("1:127.0.0.1:{a}", "members")]
    [InlineData("0=127.0.0.1:{a},1=127.0.0.1:{b}", "0")]
    public void An_invalid_list_of_members_is_refused(string members, string mention)
    {
        var (a, b) = (Ports.Free().ToString(), Ports.Free().ToString());
        string Fill(string s) => s.Replace("{a}", a).Replace("{b}", b);
        Refusals.Refused(
            [Fill(mention)],
            Refusals.Serve(Path.Combine(Scratch.NewDirectory(), "data"), "--id", "1", "--members", Fill(members))
        );
    }

    [Theory]
    [InlineData("--zookeeper")]
    [InlineData("--http")]
    [InlineData("--peer")]
    public void A_port_in_use_is_refused(string flag)
    {
        using var held = new TcpListener(IPAddress.Loopback, 0);
        held.Start();
        var port = ((IPEndPoint)held.LocalEndpoint).Port;
        var arguments = new List<string> { "serve", "--data", Path.Combine(Scratch.NewDirectory(), "data") };
        foreach (var f in new[] { "--zookeeper", "--http" })
            arguments.AddRange([f, "127.0.0.1:" + (f == flag ? port : Ports.Free())]);
        if (flag == "--peer")
            arguments.AddRange(["--id", "1", "--members", $"1=127.0.0.1:{port},2=127.0.0.1:{Ports.Free()},3=127.0.0.1:{Ports.Free()}"]);
        Refusals.Refused([port.ToString()], [.. arguments]);
    }
}
