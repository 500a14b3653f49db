using System.Text.RegularExpressions;
using Quorate.Cli.Operate;
using Quorate.Http;

namespace Quorate.Cli.Tests;

/// <summary>Runs the example of docs/internals/protocols/totem.md on a standalone ring of real processes.</summary>
[Trait("Tier", "Slow")]
public partial class RingTests
{
    /// <summary>Matches the name of a ring, which differs in every run.</summary>
    [GeneratedRegex(@"ring \d+-[0-9a-f]{16}-\d+")]
    private static partial Regex Name();

    [Fact]
    public void The_documented_example_prints_the_documented_output()
    {
        string page = File.ReadAllText(Checkout.PathOf("docs/internals/protocols/totem.md"));
        string dev = Regex.Match(page, @"^    \./quorate (dev .*totem=agreed)$", RegexOptions.Multiline).Groups[1].Value;
        var shown = Regex.Match(page, @"^    \$ \./quorate (ring --http) 127\.0\.0\.1:8081\n((?:    .+\n)+)", RegexOptions.Multiline);
        string[] lines =
        [
            .. shown.Groups[2].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => Name().Replace(l.Trim(), "ring NAME")),
        ];
        Assert.Equal("2: hello", lines[1]);

        using var cluster = new DevCluster(3);
        using var members = cluster.Start(dev.Split(' ')[1..]);
        members.WaitUntil(() => DevCluster.CountReady(members) == 3);

        using var ring = TestedCommand.Start([.. shown.Groups[1].Value.Split(' '), cluster.HttpAddress(2)]);
        ring.WaitUntil(() => ContainsInOrder(ring.Output, lines[..1]));
        ring.WriteLine("hello");
        ring.WaitUntil(() => ContainsInOrder(ring.Output, lines[..2]));
        DevCluster.Kill(members, 3);
        ring.WaitUntil(() => ContainsInOrder(ring.Output, lines));

        // The command exits with 1 while member 1 is forming a ring. The output above shows only that member 2 has installed one.
        ProcessResult status = default;
        Wait.Until(() => (status = TestedCommand.Run("status", "--http", cluster.HttpAddress(1))).Code == 0, details: () => $"{status}");
        Assert.Contains("standalone ring (totem agreed)", status.Output, StringComparison.Ordinal);
        using var bash = new Bash("");
        Assert.EndsWith("Broken pipe\n", bash.Run($"timeout 20 quorate ring --http {cluster.HttpAddress(2)} </dev/null | true").Error);
        members.Signal(ChildProcess.SigInt);
        Assert.Equal(0, members.WaitForExitCode(12));
        Assert.Equal(1, ring.WaitForExitCode(12));
    }

    [Fact]
    public void A_message_cannot_forge_other_lines_or_control_the_terminal() =>
        Assert.Equal("2: a·-- ring·[2J", RingCommand.Format(new RingLine("message", "1-0-1", From: 2, Text: "a\n-- ring\u001b[2J")));

    [Fact]
    public void A_member_with_a_tree_refuses_the_ring_command()
    {
        using var member = new ServedMember();
        var (code, _, error) = TestedCommand.Run("ring", "--http", member.Http);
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
}
