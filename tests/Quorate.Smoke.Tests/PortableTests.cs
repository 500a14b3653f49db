using System.Diagnostics;

namespace Quorate.Smoke.Tests;

/// <summary>
/// Starts Quorate in the three ways that a new user tries first. These tests also run on Windows and macOS, so they start processes without
/// <see cref="ChildProcess"/>, which needs a Unix shell.
/// </summary>
public sealed class PortableTests
{
    [Fact]
    public async Task A_member_in_memory_stores_a_value()
    {
        await using var client = QuorateInMemory.Start(out string address);

        await AssertStoresAsync(address);
    }

    [Fact]
    public async Task The_serve_command_stores_a_value()
    {
        string address = $"127.0.0.1:{Ports.Free()}";

        await RunAsync(["serve", "--zookeeper", address, "--http", "none"], () => AssertStoresAsync(address));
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
        await using var client = QuorateClient.Create(address);
        using var deadline = new CancellationTokenSource(Wait.Timeout);
        var variable = client.GetVariable<string>($"port-{address.Split(':')[1]}");

        await variable.SetAsync("blue", deadline.Token);

        Assert.Equal("blue", (await variable.GetAsync(deadline.Token))?.Value);
    }

    /// <summary>Runs the command until the check is complete. If the check fails, the failure includes the command's output.</summary>
    private static async Task RunAsync(string[] arguments, Func<Task> check)
    {
        using var data = new TemporaryDirectory();
        string program = Path.Join(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "Quorate.Cli.exe" : "Quorate.Cli");
        var start = new ProcessStartInfo(program, [.. arguments, "--data", data.PathOf("data")])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // A member would read the variables of ./test as settings.
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("QUORATE_")).ToArray())
            start.Environment.Remove(name);
        using var process = Process.Start(start)!;
        var streams = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());

        var failure = await Record.ExceptionAsync(check);

        process.Kill(entireProcessTree: true);
        string output = string.Concat(await streams);
        await process.WaitForExitAsync();
        Assert.True(failure is null, $"{failure}\n{output}");
    }
}
