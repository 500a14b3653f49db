using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Typed;

/// <summary>The commands that manage groups, on three real members (docs/build/groups.md).</summary>
public sealed class GroupManagementTests(ITestOutputHelper log)
{
    [Fact]
    public void Refusals_change_nothing_and_replicas_are_removed_and_added()
    {
        using var all = ProcessCluster.Start(3, new ClusterOptions { Log = log.WriteLine });
        string[] servers = ["--servers", all.Servers],
            http = ["--http", all[0].HttpAddress];

        Run(0, "created group", ["groups", "create", "orders", "--partitions", "1", .. servers]);
        Run(0, "", ["map", "put", "stock", "bolts", "17", "--group", "orders", .. servers]);
        Run(1, "nothing was changed", ["members", "remove", "3", .. http]);
        foreach (int last in new[] { 0, 1 }) // one of them is a follower, whose answer must not hide that of the leader
        {
            string addresses = $"{all[2].HttpAddress},{all[1 - last].HttpAddress},{all[last].HttpAddress}";
            Run(1, "nothing was changed", ["members", "remove", "3", "--http", addresses]);
        }
        Run(1, "do not fit", ["groups", "create", "large", "--partitions", "256", .. servers]);
        Run(1, "there is no other member", ["groups", "set", "orders", "--replicas", "4", .. servers]);
        Run(0, "done", ["members", "keep", "3", .. http]);
        Run(1, "not in the configuration", ["members", "keep", "9", .. http]);

        Run(0, "has 1 replica", ["groups", "set", "orders", "--replicas", "1", .. servers]);
        Run(0, "has 3 replicas", ["groups", "set", "orders", "--replicas", "3", .. servers]);
        Run(0, "one per member", ["groups", "set", "orders", "--replicas", "default", .. servers]);

        all[2].Kill();
        Run(0, "created group", ["groups", "create", "next", "--partitions", "1", "--timeout", "50", .. servers]);
        Run(0, "done", ["members", "remove", "3", "--timeout", "50", .. http]);
        Run(0, "17", ["map", "get", "stock", "bolts", "--group", "orders", .. servers]);

        Run(0, "deleted group", ["groups", "delete", "next", "--yes", .. servers]); // its name stays taken for 40 s
        Run(1, "timed out after 0.5 s", ["groups", "create", "next", "--timeout", "0.5", .. servers]);
    }

    private static void Run(int expectedCode, string expectedText, string[] words)
    {
        var (code, output, error) = TestedCommand.Run(words);
        Assert.True(
            code == expectedCode && (output + error).Contains(expectedText, StringComparison.Ordinal),
            $"{string.Join(' ', words)}: exit code {code}, {output}{error}"
        );
    }
}
