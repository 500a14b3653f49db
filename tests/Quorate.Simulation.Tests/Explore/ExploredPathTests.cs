using Quorate.Simulation.Explore;

namespace Quorate.Simulation.Tests.Explore;

/// <summary>Replays a path that the explorer wrote to a file.</summary>
public class ExploredPathTests
{
    private static readonly ExploreBounds s_bounds = new()
    {
        Members = 2,
        Proposals = 1,
        Timeouts = 1,
        Doubles = 1,
        Crashes = 1,
    };

    private static readonly string[] s_steps =
    [
        "timeout n1 (Follower, term 0)",
        "double n1 to n2: PreVote term 1, log (0, 0)",
        "deliver n2 to n1: PreVoteReply term 1 granted",
        "durable n1: term 1, vote n1",
        "crash n1 with 0 of 0 writes, and start",
        "deliver n1 to n2: RequestVote term 1, log (0, 0)",
    ];

    [Fact]
    public void A_replayed_path_produces_the_same_trace()
    {
        string text = ExploredPath.Write(s_bounds, s_steps);
        var replayed = ExploredPath.Replay(text);
        Assert.Null(replayed.Detail);
        Assert.True(replayed.Whole);
        Assert.Equal(s_steps, replayed.Trace);
        Assert.StartsWith("explore protocol=raft members=2 proposals=1 crashes=1 timeouts=1 ", text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_impossible_step_is_reported_with_its_line()
    {
        var e = Assert.Throws<FormatException>(() =>
            ExploredPath.Replay(ExploredPath.Write(s_bounds, [s_steps[0], "durable n2: term 1, vote n1"]))
        );
        Assert.Contains("line 3", e.Message, StringComparison.Ordinal);
    }

    /// <summary>The bounds in the file also apply to the replay.</summary>
    [Fact]
    public void A_step_beyond_the_bounds_is_rejected()
    {
        var e = Assert.Throws<FormatException>(() => ExploredPath.Replay(ExploredPath.Write(s_bounds with { Timeouts = 0 }, s_steps)));
        Assert.Contains("line 2", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("explore members=9")]
    [InlineData("explore protocol=other")]
    [InlineData("explore what=1")]
    public void An_invalid_header_line_is_rejected(string line) => Assert.Throws<FormatException>(() => ExploredPath.Replay(line));
}
