using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Cli.Operate;
using Quorate.Commands;
using Quorate.Http;

namespace Quorate.Cli.Tests;

/// <summary>Runs the example of docs/protocols/totem.md on a standalone ring of real processes.</summary>
[Trait("Tier", "Slow")]
public partial class RingTests
{
    [GeneratedRegex(@"^n3 +\| started, pid (\d+)", RegexOptions.Multiline)]
    private static partial Regex ThirdStarted();

    /// <summary>Matches the name of a ring, which differs in every run.</summary>
    [GeneratedRegex(@"ring \d+-[0-9a-f]{16}-\d+")]
    private static partial Regex Name();

    [Fact]
    public void The_documented_example_prints_the_documented_output()
    {
        string page = File.ReadAllText(Page());
        string dev = Regex.Match(page, @"^    \./quorate (dev .*totem=agreed)$", RegexOptions.Multiline).Groups[1].Value;
        var shown = Regex.Match(page, @"^    \$ \./quorate (ring --http 127\.0\.0\.1:)8081\n((?:    .+\n)+)", RegexOptions.Multiline);
        string[] lines =
        [
            .. shown.Groups[2].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => Name().Replace(l.Trim(), "ring NAME")),
        ];
        Assert.Equal("2: hello", lines[1]);

        using var directory = new TemporaryDirectory();
        var (zookeeper, peer, http) = LocalCluster.FreePorts(3);
        using var members = Command.Start([
            .. dev.Split(' '),
            "--data",
            directory.Path,
            "--zookeeper-port",
            Text(zookeeper),
            "--peer-port",
            Text(peer),
            "--http-port",
            Text(http),
        ]);
        members.WaitFor(output => Regex.Count(output, @"^n\d +\| ready: ", RegexOptions.Multiline) == 3);
        using var ring = Command.Start([.. (shown.Groups[1].Value + Text(http + 1)).Split(' ')]);
        ring.WaitFor(output => ContainsInOrder(output, lines[..1]));
        ring.Type("hello");
        ring.WaitFor(output => ContainsInOrder(output, lines[..2]));
        Assert.True(Signals.Send(int.Parse(ThirdStarted().Match(members.Out).Groups[1].Value, CultureInfo.InvariantCulture), Signals.Kill));
        ring.WaitFor(output => ContainsInOrder(output, lines));

        var status = Command.Run("status", "--http", "127.0.0.1:" + Text(http));
        Assert.Equal(0, status.Code);
        Assert.Contains("standalone ring (totem agreed)", status.Out, StringComparison.Ordinal);
        members.Signal(2);
        Assert.Equal(0, members.WaitForEnd(12));
        Assert.Equal(1, ring.WaitForEnd(12));
    }

    [Fact]
    public void A_message_cannot_forge_other_lines_or_control_the_terminal() =>
        Assert.Equal("2: a·-- ring·[2J", RingCommand.Format(new RingLine("message", "1-0-1", From: 2, Text: "a\n-- ring\u001b[2J")));

    [Fact]
    public void A_member_with_a_tree_refuses_the_ring_command()
    {
        using var directory = new TemporaryDirectory();
        int port = LocalCluster.FreePorts(1).Http;
        using var member = Command.Start(
            "serve",
            "--data",
            directory.Path,
            "--zookeeper",
            "127.0.0.1:0",
            "--http",
            "127.0.0.1:" + Text(port),
            "--storage",
            "memory"
        );
        member.WaitFor(output => output.Contains("ready: ", StringComparison.Ordinal));
        var (code, _, error) = Command.Run("ring", "--http", "127.0.0.1:" + Text(port));
        Assert.Equal(1, code);
        Assert.Contains("does not run a standalone ring", error, StringComparison.Ordinal);
    }

    /// <summary>Returns whether the output has the lines in order. On a busy machine, the ring may form again between them.</summary>
    private static bool ContainsInOrder(string output, string[] lines)
    {
        int next = 0;
        foreach (string line in output.Split('\n'))
            if (next < lines.Length && Name().Replace(line.Trim(), "ring NAME") == lines[next])
                next++;
        return next == lines.Length;
    }

    private static string Page()
    {
        string at = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(at, "Quorate.slnx")))
            at = Path.GetDirectoryName(at)!;
        return Path.Combine(at, "docs", "protocols", "totem.md");
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
