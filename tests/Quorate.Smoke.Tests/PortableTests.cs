using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Smoke.Tests;

/// <summary>
/// Starts Quorate in the three ways that a new user tries first. These tests also run on Windows and macOS, so they start processes without
/// <see cref="ChildProcess"/>, which needs a Unix shell.
/// </summary>
public sealed class PortableTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();

    /// <summary>Windows cannot delete the data of a member that is still stopping.</summary>
    public void Dispose() => Wait.Until(() => Record.Exception(_data.Dispose) is null, "the data is deleted");

    [Fact]
    public async Task A_member_in_memory_stores_a_value()
    {
        await using var client = QuorateInMemory.Start(out string address);

        await AssertStoresAsync(address);
    }

    [Fact]
    public async Task The_serve_command_keeps_a_value_when_it_is_killed()
    {
        string address = $"127.0.0.1:{Ports.Free()}";
        string[] serve = ["serve", "--zookeeper", address, "--http", "none"];

        await RunAsync(serve, () => AssertStoresAsync(address));

        await RunAsync(serve, () => AssertIsStoredAsync(address));
    }

    [Theory, InlineData("0.0.0.0", "127.0.0.1"), InlineData("127.0.0.1", "0.0.0.0")]
    public void A_port_is_in_use_if_another_listener_has_an_overlapping_address(string existing, string wanted)
    {
        int port = Ports.Free();
        using var listener = new TcpListener(IPAddress.Parse(existing), port);
        listener.Start();

        Assert.EndsWith("is in use by another process", Doors.Listening.Validate("http", new Address(wanted, port)));
    }

    [Fact]
    public async Task Each_member_of_the_dev_command_stores_a_value()
    {
        int nodes = OperatingSystem.IsLinux() && !Amounts.Full ? 1 : 3; // on Linux, FailoverTests starts three members
        int port = Ports.FreeRange(9);
        string[] ports = ["--zookeeper-port", $"{port}", "--peer-port", $"{port + 3}", "--http-port", $"{port + 6}"];

        await RunAsync(["dev", "--nodes", $"{nodes}", "--set", ClusterOptions.SmallSegments, .. ports], () =>
            Task.WhenAll(Enumerable.Range(port, nodes).Select(static member => AssertStoresAsync($"127.0.0.1:{member}")))
        );
    }

    private static async Task AssertStoresAsync(string address)
    {
        await using (var client = Connect(address))
            await VariableOf(client, address).SetAsync("blue");

        await AssertIsStoredAsync(address);
    }

    private static async Task AssertIsStoredAsync(string address)
    {
        await using var client = Connect(address);

        Assert.Equal("blue", (await VariableOf(client, address).GetAsync())?.Value);
    }

    private static QuorateClient Connect(string address) => QuorateClient.Create(address + ";operationTimeout=1min");

    private static QuorateVariable<string> VariableOf(QuorateClient client, string address) =>
        client.GetVariable<string>($"port-{address.Split(':')[1]}");

    internal static ProcessStartInfo StartInfo(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        // A member would read the variables of ./test as settings.
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("QUORATE_")).ToArray())
            start.Environment.Remove(name);
        return start;
    }

    /// <summary>Runs the command until the check is complete. If the check fails, the failure includes the command's output.</summary>
    private async Task RunAsync(string[] arguments, Func<Task> check)
    {
        string program = Path.Join(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "Quorate.Cli.exe" : "Quorate.Cli");
        using var process = Process.Start(StartInfo(program, [.. arguments, "--data", _data.PathOf("data")]))!;
        var streams = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());

        var failure = await Record.ExceptionAsync(check);

        process.Kill(); // the members of dev stop when their parent exits
        string output = string.Concat(await streams);
        await process.WaitForExitAsync();
        Assert.True(failure is null, $"{failure}\n{output}");
    }
}
