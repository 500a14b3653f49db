using Quorate.Simulation.Explore;

namespace Quorate.Simulation.Tests.Explore;

/// <summary>A way in a file: what a search wrote is played against the core again.</summary>
public class ExploredWayTests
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
    public void It_is_played_in_the_words_of_the_trace()
    {
        string text = ExploredPath.Write(s_bounds, s_steps);
        var played = ExploredPath.Replay(text);
        Assert.Null(played.Detail);
        Assert.True(played.Whole);
        Assert.Equal(s_steps, played.Trace);
        Assert.StartsWith("explore protocol=raft members=2 proposals=1 crashes=1 timeouts=1 ", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_step_that_is_not_possible_is_named()
    {
        var e = Assert.Throws<FormatException>(() =>
            ExploredPath.Replay(ExploredPath.Write(s_bounds, [s_steps[0], "durable n2: term 1, vote n1"]))
        );
        Assert.Contains("line 3", e.Message, StringComparison.Ordinal);
    }

    /// <summary>The bounds of the file hold for what is played, too.</summary>
    [Fact]
    public void No_more_than_the_bounds_is_possible()
    {
        var e = Assert.Throws<FormatException>(() => ExploredPath.Replay(ExploredPath.Write(s_bounds with { Timeouts = 0 }, s_steps)));
        Assert.Contains("line 2", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("explore members=9")]
    [InlineData("explore protocol=other")]
    [InlineData("explore what=1")]
    public void A_first_line_that_is_none_is_refused(string line) => Assert.Throws<FormatException>(() => ExploredPath.Replay(line));
}
