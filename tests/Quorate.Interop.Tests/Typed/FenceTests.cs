using System.Text.Json;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Fences across partitions and groups on real processes (docs/build/client.md). The program is Worker/FenceChecks.cs.</summary>
public sealed class FenceTests
{
    [Fact]
    public async Task A_lock_fences_data_in_every_partition_also_when_a_member_is_killed()
    {
        using var members = ProcessCluster.Start(3);
        Run([TestedCommand.Path, "groups", "create", "Orders", "--partitions", "4", "--servers", members.Servers]);
        await CheckTokensOfOtherInterfacesAsync(members);

        using var worker = Workers.Start(members.Servers, "fences", 0);
        for (int steps = 1; steps <= 10; steps++)
            WaitForLines(worker, "used", steps, members); // it uses 100,000 fences first
        WaitForLines(worker, "round", 3, members);
        members.Leader().Kill();
        WaitForLines(worker, "round", Workers.Lines(worker, "round").Count() + 3, members);
    }

    /// <summary>The token of "quorate lock" fences data, until a holder with a lease over HTTP has used its own.</summary>
    private static async Task CheckTokensOfOtherInterfacesAsync(ProcessCluster members)
    {
        string[] write = ["dotnet", Workers.Program, members.Servers, "fence-by-name", "0"];
        string[] printed = Run([
                TestedCommand.Path,
                "lock",
                "leased",
                "--group",
                "orders",
                "--servers",
                members.Servers,
                "--",
                "/bin/sh",
                "-c",
                "echo $QUORATE_FENCE; exec \"$@\"",
                "sh",
                .. write,
            ])
            .Split('\n');
        Assert.Equal("written", printed[1]);

        using var http = new HttpClient();
        var address = new Uri($"http://{members[0].HttpAddress}/api/locks/leased?group=Orders&lease=10m&wait=30s");
        using var response = await http.PostAsync(address, null);
        using var lease = JsonDocument.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
        Assert.Equal("written", Run(write, ("QUORATE_FENCE", lease.RootElement.GetProperty("fence").GetString()!)));
        Assert.Equal("refused", Run(write, ("QUORATE_FENCE", printed[0])));
    }

    private static void WaitForLines(ChildProcess worker, string word, int count, ProcessCluster members)
    {
        Wait.Until(() => worker.HasExited || Workers.Lines(worker, word).Count() >= count, $"the worker has printed {count} x {word}");
        Assert.False(worker.HasExited, $"{worker.Output}\n{worker.Error}\n{members.Output()}");
    }

    private static string Run(string[] command, params (string, string)[] environment)
    {
        var (code, output, error) = ChildProcess.Run(command, 90, new ChildOptions { Environment = environment });
        Assert.True(code == 0, $"{string.Join(' ', command)}: exit code {code}\n{output}{error}");
        return output.Trim();
    }
}
