using System.Text.Json;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Tests what a new user types first, in scripts and in a terminal.</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class FirstUseTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    private readonly Bash _bash = new(member.Servers);

    [Theory]
    [InlineData("help", "--help")]
    [InlineData("help queue dead list", "queue dead list --help")]
    [InlineData("version", "--version")]
    public void A_command_prints_the_same_as_its_option(string command, string option) =>
        Assert.Equal(_bash.Run("quorate " + option).AssertSuccess(), _bash.Run("quorate " + command).AssertSuccess());

    [Theory]
    [InlineData(@"hello\n", "\"hello\"")]
    [InlineData(@"a\nb\n\n", "\"a\\nb\\n\"")]
    [InlineData(@"\xef\xbb\xbf[5]\r\n", "[5]")]
    [InlineData(@"\xff\xfe\xf6\x00\r\x00\n\x00", "\"ö\"")]
    [InlineData("", "\"\"")]
    public void A_value_is_read_from_standard_input_as_people_save_it(string input, string json)
    {
        _bash.Run($"printf '{input}' | quorate map put piped k --stdin").AssertSuccess();
        var stored = JsonElement.Parse(_bash.Run("quorate map get piped k --json").AssertSuccess()).GetProperty("value");
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(json), stored), stored.GetRawText());
    }

    [Theory]
    [InlineData(@"printf '\xf6' | quorate map put refused k --stdin", "the input is not UTF-8 text")]
    [InlineData("quorate map put refused k --stdin </dev/zero", "the input exceeds 16777216 bytes")]
    [InlineData("quorate shell <<<$'map put refused k --stdin\\n# not a value'", "--stdin is not available in the shell")]
    public void An_unusable_input_is_refused(string script, string message)
    {
        var result = _bash.Run(script);
        Assert.Equal(2, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Equal(3, _bash.Run("quorate map get refused k").Code);
    }

    [Fact]
    public void A_slow_input_does_not_count_toward_the_timeout() =>
        _bash.Run("{ sleep 3; echo late; } | quorate map put slow k --stdin --timeout 2.5").AssertSuccess();

    [Theory]
    [InlineData("echo hello | quorate map put dash k - >/dev/null; quorate map get dash k", "-\n", "replace it with --stdin")]
    [InlineData("quorate backup list >/dev/null; ls list", "list\n", "'list' is not a command")]
    [InlineData("quorate shell <<<$'bogus\\ncounter add continued'", "1\n", "add --stop-on-error")]
    public void A_likely_mistake_works_as_before_and_gets_a_note(string script, string output, string note)
    {
        var result = _bash.Run(script);
        Assert.Equal(output, result.AssertSuccess());
        Assert.Contains(note, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_shell_can_stop_at_the_first_error()
    {
        var result = _bash.Run("quorate shell --stop-on-error <<<$'counter add stopped\\nmap get none k\\ncounter add stopped'");
        Assert.Equal((3, "1\n"), (result.Code, result.Output));
    }

    [Fact]
    public void A_timeout_names_the_error_of_the_connection()
    {
        var result = _bash.Run($"quorate list --timeout 1 --servers 127.0.0.1:{Ports.Free()}");
        Assert.Equal(1, result.Code);
        Assert.Contains("refused", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("may still take effect", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_status_has_forms_for_scripts()
    {
        string line = Assert.Single(_bash.Run("quorate status --json-lines").AssertSuccess().TrimEnd().Split('\n'));
        Assert.True(JsonElement.Parse(line).GetProperty("serving").GetBoolean());
        Assert.Contains('│', _bash.Run("quorate status").AssertSuccess());
        Assert.DoesNotContain('│', _bash.Run("quorate status --plain").AssertSuccess());
    }

    [Fact]
    public async Task A_worker_takes_an_added_item_and_a_terminal_shows_it_as_dead_after_its_failure()
    {
        _bash.Run("quorate queue add mails later --delay 1h && echo '[1, 2]' | quorate queue add mails --stdin").AssertSuccess();
        await using var client = QuorateClient.Create(member.Servers);
        var queue = client.GetWorkQueue<int[]>("mails", new WorkQueueOptions { MaxAttempts = 1 });
        using var stop = new CancellationTokenSource();
        var working = queue.RunAsync(1, static (item, _) => throw new InvalidOperationException($"sum {item.Value.Sum()}"), stop.Token);
        await Wait.UntilAsync(async () => await queue.DeadLetters.CountAsync() == 1);
        await stop.CancelAsync();
        await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Equal(1, await queue.CountAsync());
        Assert.Matches(@"^\d+\tready\t1\t\[1, 2]\t.*sum 3\n$", _bash.Run("quorate queue dead list mails").AssertSuccess());
        using var terminal = _bash.StartInTerminal("quorate queue dead list mails");
        Assert.Equal(0, terminal.WaitForExitCode());
        Assert.Matches(@"ID +STATE +ATTEMPTS +VALUE +LAST ERROR\s+\d+ +dead +1 +\[1, 2] .*sum 3", terminal.Output);
    }

    [Fact]
    public void A_member_listens_on_the_address_of_the_option_listen()
    {
        string address = $"127.0.0.1:{Ports.Free()}";
        using var served = _bash.Start($"exec quorate serve --storage memory --http none --listen {address}");
        served.WaitForOutput("ready: id=1 zookeeper=" + address);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void In_a_terminal_dev_shows_the_logs_only_on_request(bool asksForLogs)
    {
        using var cluster = new DevCluster(1);
        string arguments = string.Join(' ', cluster.Command("--nodes", "1", "--set", ClusterOptions.SmallSegments));
        using var dev = _bash.StartInTerminal($"exec env --default-signal quorate {arguments}{(asksForLogs ? " --logs" : "")}");
        dev.WaitForOutput("console: http://");
        dev.WriteLine("\u0003");
        dev.WaitForOutput("all members stopped");
        Assert.Equal(asksForLogs, dev.Output.Contains(" info ", StringComparison.Ordinal));
        Assert.Equal(!asksForLogs, dev.Output.Contains($"clients: {cluster.ClientAddress(1)}", StringComparison.Ordinal));
    }

    public void Dispose() => _bash.Dispose();
}
