using System.Diagnostics;
using System.Text;

namespace Quorate.Smoke.Tests;

/// <summary>Tests the parts of the command that have separate code for each operating system (command-line.md §1, §4.2).</summary>
public sealed class CommandTests : IAsyncLifetime
{
    private readonly QuorateClient _client;
    private readonly string _address;

    public CommandTests() => _client = QuorateInMemory.Start(out _address);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _client.DisposeAsync().AsTask();

    [Fact]
    public async Task Killing_the_holder_of_a_lock_kills_the_descendants_of_its_command()
    {
        const string Pause = "ping -n 300 127.0.0.1";
        string[] command = OperatingSystem.IsWindows()
            ? ["cmd", "/c", $"start /b {Pause} & echo started& {Pause}"]
            : ["sh", "-c", "sleep 300 & echo started; wait"];
        using var holder = Start(["lock", "job", "--servers", _address, "--", .. command]);
        while (await holder.StandardOutput.ReadLineAsync() is { } line && !line.Contains("started")) { }

        holder.Kill();

        // Each process has inherited the pipe, so it ends only when all have exited.
        Assert.Contains("the command was killed", await holder.StandardError.ReadToEndAsync().WaitAsync(Wait.Timeout));
    }

    [Fact]
    public async Task Output_is_UTF_8_and_a_closed_pipe_is_a_failure()
    {
        await _client.GetMap<string, string>("m").SetAsync("a", "値");
        await _client.GetMap<string, string>("m").SetAsync("b", new string('x', 500_000));
        using var list = Start(["map", "list", "m", "--servers", _address]);

        Assert.Equal("a\t値", await list.StandardOutput.ReadLineAsync());
        list.StandardOutput.Close();

        Assert.StartsWith("quorate: cannot write to standard output", await list.StandardError.ReadToEndAsync());
        await list.WaitForExitAsync();
        Assert.Equal(1, list.ExitCode);
    }

    private static Process Start(string[] arguments)
    {
        string program = Path.Join(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "Quorate.Cli.exe" : "Quorate.Cli");
        return Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                StandardOutputEncoding = Encoding.UTF8,
            }
        )!;
    }
}
