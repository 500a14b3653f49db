using System.Globalization;

namespace Quorate.Interop.Tests;

/// <summary>The one test on real processes that the quick tier runs.</summary>
[Trait("Tier", "Smoke")]
public sealed class SmokeTests
{
    [Fact]
    public void Three_members_keep_a_map_and_a_lock_when_the_leader_is_killed()
    {
        using var members = ProcessCluster.Start(3);
        Run(members, "map", "put", "settings", "color", "blue");
        long first = TakeLock(members);

        var leader = members.Leader();
        leader.Kill();

        Assert.Equal("blue", Run(members, "map", "get", "settings", "color"));
        Assert.True(TakeLock(members) > first, "the fencing token did not rise");
        Run(members, "map", "put", "settings", "color", "green");
        leader.Start();
        leader.WaitUntilServing(60);
        Assert.Equal("green", Run(leader.Address, "map", "get", "settings", "color"));
    }

    private static long TakeLock(ProcessCluster members) =>
        long.Parse(Run(members, "lock", "report", "--", "sh", "-c", "echo $QUORATE_FENCE"), CultureInfo.InvariantCulture);

    private static string Run(ProcessCluster members, params string[] words) => Run(members.Servers, words);

    private static string Run(string servers, params string[] words)
    {
        int options = Array.IndexOf(words, "--") is >= 0 and var end ? end : words.Length;
        string[] command = [TestedCommand.Path, .. words[..options], "--servers", servers, .. words[options..]];
        var (code, output, error) = ChildProcess.Run(command);
        Assert.True(code == 0, $"{string.Join(' ', words)} ended with {code}: {error}");
        return output.Trim();
    }
}
