using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>What the core asks a member when rows are followed, and what it tells its caller.</summary>
public class FollowCoreTests
{
    private static void Following(Stage stage, long id, long version, bool goesOn) => stage.Tell(MemberFrame.Following, w =>
        {
            w.Int64(id);
            w.Int64(version);
            w.Bool(goesOn);
        });

    private static void Event(Stage stage, long id, long version, string key, string? value, bool isLast = true) =>
        stage.Tell(MemberFrame.Event, w =>
        {
            w.Int64(id);
            w.Int64(version);
            w.Bool(isLast);
            w.Text(key);
            w.Bool(value is not null);
            w.Text(value ?? "");
        });

    private static void Page(Stage stage, long id, long zxid, bool hasMore, params (string Key, long Version)[] rows) =>
        stage.Tell(MemberFrame.Reply, w =>
        {
            w.Int64(id);
            w.Int64(zxid);
            w.Byte((byte)AnswerCode.Done);
            w.Int32(rows.Length);
            foreach (var (key, version) in rows)
            {
                w.Text(key);
                w.Int64(version);
                w.Text("p");
            }
            w.Bool(hasMore);
        });

    private static (HeardRows Follow, Sent Sent) Begin(Stage stage)
    {
        var follow = new HeardRows();
        stage.Serve();
        stage.Core.Follows.Begin(follow);
        stage.Pump();
        return (follow, stage.Expect(ClientFrame.Follow));
    }

    /// <summary>Fields behind the id: what must have been seen, and the version to go on from.</summary>
    private static (long Zxid, long Version) Asked(Sent sent)
    {
        var r = sent.Fields();
        r.Int64();
        return (r.Int64(), r.Int64());
    }

    [Fact]
    public void It_watches_first_then_lists_and_drops_changes_whose_page_has_not_come()
    {
        var stage = new Stage();
        var (follow, sent) = Begin(stage);
        Following(stage, sent.Id, 110, goesOn: false);
        long page = stage.Expect(ClientFrame.Ask).Id;
        Event(stage, sent.Id, 111, "b", "dropped");
        Page(stage, page, 111, hasMore: true, ("a", 90), ("b", 111));
        Event(stage, sent.Id, 112, "a", "1");
        Event(stage, sent.Id, 113, "c", "dropped");
        page = stage.Expect(ClientFrame.Ask).Id;
        Assert.Equal(["a=p 90", "b=p 111", "a=1 112"], follow.Heard);
        Page(stage, page, 113, hasMore: false, ("c", 113));
        Event(stage, sent.Id, 114, "b", null, isLast: false);
        Event(stage, sent.Id, 114, "c", "2");
        Assert.Equal(["c=p 113", "whole 113", "b 114", "c=2 114", "whole 114"], follow.Heard[3..]);
    }

    [Fact]
    public void No_page_is_older_than_what_was_seen()
    {
        var stage = new Stage();
        var (_, sent) = Begin(stage);
        Following(stage, sent.Id, 110, goesOn: false);
        Event(stage, sent.Id, 150, "a", "1");
        stage.Break();
        stage.Serve(); // by a member that has applied 100
        var again = stage.Expect(ClientFrame.Follow);
        Assert.Equal((150, 150), Asked(again));
        Following(stage, again.Id, 150, goesOn: true);
        Assert.Equal(150, Asked(stage.Expect(ClientFrame.Ask)).Zxid);
    }

    [Fact]
    public void It_goes_on_behind_the_last_whole_version_or_tells_the_differences_in_order()
    {
        var stage = new Stage();
        var (follow, sent) = Begin(stage);
        Following(stage, sent.Id, 110, goesOn: false);
        Page(stage, stage.Expect(ClientFrame.Ask).Id, 110, hasMore: false, ("a", 90), ("b", 91), ("c", 92));
        Event(stage, sent.Id, 120, "a", "1");
        Event(stage, sent.Id, 121, "a", "2", isLast: false);
        stage.Break();
        stage.Serve();
        var again = stage.Expect(ClientFrame.Follow);
        Assert.Equal((121, 120), Asked(again));
        follow.Heard.Clear();
        Following(stage, again.Id, 130, goesOn: false);
        long page = stage.Expect(ClientFrame.Ask).Id;
        Page(stage, page, 130, hasMore: true, ("a", 129));
        Event(stage, again.Id, 131, "a", "3");
        Assert.Empty(follow.Heard);
        Page(stage, stage.Expect(ClientFrame.Ask).Id, 131, hasMore: false, ("b", 125), ("d", 124));
        Assert.Equal(["d=p 124", "b=p 125", "a=3 131", "c 131", "whole 131"], follow.Heard);
        Assert.Single(stage.Notes, n => n.Contains("no longer has all changes to the Map \"m\"", StringComparison.Ordinal));
    }

    [Fact]
    public void Who_pauses_hears_nothing_and_goes_on_without_a_gap()
    {
        var stage = new Stage();
        var (follow, sent) = Begin(stage);
        Following(stage, sent.Id, 110, goesOn: false);
        Page(stage, stage.Expect(ClientFrame.Ask).Id, 110, hasMore: false);
        stage.Core.Follows.Pause(follow);
        Assert.Equal(sent.Id, stage.Expect(ClientFrame.Unwatch).Id);
        Event(stage, sent.Id, 120, "a", "on its way");
        Assert.Equal(["whole 110"], follow.Heard);
        stage.Core.Follows.Resume(follow);
        stage.Pump();
        var again = stage.Expect(ClientFrame.Follow);
        Assert.NotEqual(sent.Id, again.Id);
        Assert.Equal((120, 110), Asked(again));
    }

    /// <summary>Nobody can cancel it, and it waited for its beginning only.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_that_has_begun_outlives_an_outage(bool isListed)
    {
        var stage = new Stage();
        stage.Serve();
        var follow = new HeardRows { IsListable = isListed };
        stage.Core.Follows.Begin(follow);
        stage.Pump();
        Following(stage, stage.Expect(ClientFrame.Follow).Id, 110, goesOn: false);
        if (isListed)
            Page(stage, stage.Expect(ClientFrame.Ask).Id, 110, hasMore: false);
        stage.Break();
        stage.Run(60 * Stage.Second);
        Assert.Equal(["whole 110"], follow.Heard);
    }

    [Fact]
    public void One_that_its_user_may_not_read_is_told_so()
    {
        var stage = new Stage();
        var (follow, sent) = Begin(stage);
        stage.RefuseFrame(ClientFrame.Follow, sent.Id, AnswerCode.NotAllowed, "no right");
        Assert.Equal(["not allowed: no right"], follow.Heard);
    }

    private sealed class HeardRows() : Follow(PrimitiveKind.Map, "m"u8.ToArray(), [], [])
    {
        public List<string> Heard { get; } = [];

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value) =>
            Heard.Add($"{Encoding.UTF8.GetString(key)}{(isThere ? "=" + Encoding.UTF8.GetString(value) : "")} {version}");

        protected internal override void OnConsistent(long version) => Heard.Add($"whole {version}");

        protected internal override void OnRefused(string reason) => Heard.Add("refused: " + reason);

        protected internal override void OnNotAllowed(string reason) => Heard.Add("not allowed: " + reason);

        protected internal override void OnUnavailable(string reason) => Heard.Add("unavailable: " + reason);
    }
}
