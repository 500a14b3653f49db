using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests the requests that the core sends for a follow, and the events that it reports to its caller.</summary>
public class FollowCoreTests
{
    private static void Following(CoreHarness harness, long id, long version, bool resumes) => harness.Send(MemberFrame.Following, w =>
        {
            w.Int64(id);
            w.Int64(version);
            w.Bool(resumes);
        });

    private static void Event(CoreHarness harness, long id, long version, string key, string? value, bool isLast = true) =>
        harness.Send(MemberFrame.Event, w =>
        {
            w.Int64(id);
            w.Int64(version);
            w.Bool(isLast);
            w.Text(key);
            w.Bool(value is not null);
            w.Text(value ?? "");
        });

    private static void Page(CoreHarness harness, long id, long zxid, bool hasMore, params (string Key, long Version)[] rows) =>
        harness.Send(MemberFrame.Reply, w =>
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

    private static (RecordingFollow Follow, Sent Sent) Begin(CoreHarness harness)
    {
        var follow = new RecordingFollow();
        harness.Connect();
        harness.Core.Follows.Begin(follow);
        harness.Poll();
        return (follow, harness.Expect(ClientFrame.Follow));
    }

    /// <summary>Returns the fields after the id: the zxid that the member must have applied, and the version to resume from.</summary>
    private static (long Zxid, long Version) ResumePointOf(Sent sent)
    {
        var r = sent.Fields();
        r.Int64();
        return (r.Int64(), r.Int64());
    }

    [Fact]
    public void A_follow_watches_first_then_lists_and_drops_changes_whose_page_has_not_arrived()
    {
        var harness = new CoreHarness();
        var (follow, sent) = Begin(harness);
        Following(harness, sent.Id, 110, resumes: false);
        long page = harness.Expect(ClientFrame.Ask).Id;
        Event(harness, sent.Id, 111, "b", "dropped");
        Page(harness, page, 111, hasMore: true, ("a", 90), ("b", 111));
        Event(harness, sent.Id, 112, "a", "1");
        Event(harness, sent.Id, 113, "c", "dropped");
        page = harness.Expect(ClientFrame.Ask).Id;
        Assert.Equal(["a=p 90", "b=p 111", "a=1 112"], follow.Events);
        Page(harness, page, 113, hasMore: false, ("c", 113));
        Event(harness, sent.Id, 114, "b", null, isLast: false);
        Event(harness, sent.Id, 114, "c", "2");
        Assert.Equal(["c=p 113", "whole 113", "b 114", "c=2 114", "whole 114"], follow.Events[3..]);
    }

    [Fact]
    public void No_page_is_older_than_what_was_seen()
    {
        var harness = new CoreHarness();
        var (_, sent) = Begin(harness);
        Following(harness, sent.Id, 110, resumes: false);
        Event(harness, sent.Id, 150, "a", "1");
        harness.Disconnect();
        harness.Connect(); // this member has applied only 100
        var again = harness.Expect(ClientFrame.Follow);
        Assert.Equal((150, 150), ResumePointOf(again));
        Following(harness, again.Id, 150, resumes: true);
        Assert.Equal(150, ResumePointOf(harness.Expect(ClientFrame.Ask)).Zxid);
    }

    [Fact]
    public void A_follow_resumes_after_the_last_complete_version_or_reports_the_differences_in_order()
    {
        var harness = new CoreHarness();
        var (follow, sent) = Begin(harness);
        Following(harness, sent.Id, 110, resumes: false);
        Page(harness, harness.Expect(ClientFrame.Ask).Id, 110, hasMore: false, ("a", 90), ("b", 91), ("c", 92));
        Event(harness, sent.Id, 120, "a", "1");
        Event(harness, sent.Id, 121, "a", "2", isLast: false);
        harness.Disconnect();
        harness.Connect();
        var again = harness.Expect(ClientFrame.Follow);
        Assert.Equal((121, 120), ResumePointOf(again));
        follow.Events.Clear();
        Following(harness, again.Id, 130, resumes: false);
        long page = harness.Expect(ClientFrame.Ask).Id;
        Page(harness, page, 130, hasMore: true, ("a", 129));
        Event(harness, again.Id, 131, "a", "3");
        Assert.Empty(follow.Events);
        Page(harness, harness.Expect(ClientFrame.Ask).Id, 131, hasMore: false, ("b", 125), ("d", 124));
        Assert.Equal(["d=p 124", "b=p 125", "a=3 131", "c 131", "whole 131"], follow.Events);
        Assert.Single(harness.LogLines, n => n.Contains("no longer has all changes to the Map \"m\"", StringComparison.Ordinal));
    }

    [Fact]
    public void A_paused_follow_receives_nothing_and_resumes_without_a_gap()
    {
        var harness = new CoreHarness();
        var (follow, sent) = Begin(harness);
        Following(harness, sent.Id, 110, resumes: false);
        Page(harness, harness.Expect(ClientFrame.Ask).Id, 110, hasMore: false);
        harness.Core.Follows.Pause(follow);
        Assert.Equal(sent.Id, harness.Expect(ClientFrame.Unwatch).Id);
        Event(harness, sent.Id, 120, "a", "on its way");
        Assert.Equal(["whole 110"], follow.Events);
        harness.Core.Follows.Resume(follow);
        harness.Poll();
        var again = harness.Expect(ClientFrame.Follow);
        Assert.NotEqual(sent.Id, again.Id);
        Assert.Equal((120, 110), ResumePointOf(again));
    }

    /// <summary>The follow has no cancellation token, but its timeout applies only until it has started.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_started_follow_survives_an_outage(bool isListed)
    {
        var harness = new CoreHarness();
        harness.Connect();
        var follow = new RecordingFollow { IsListable = isListed };
        harness.Core.Follows.Begin(follow);
        harness.Poll();
        Following(harness, harness.Expect(ClientFrame.Follow).Id, 110, resumes: false);
        if (isListed)
            Page(harness, harness.Expect(ClientFrame.Ask).Id, 110, hasMore: false);
        harness.Disconnect();
        harness.Run(60 * CoreHarness.Second);
        Assert.Equal(["whole 110"], follow.Events);
    }

    [Fact]
    public void A_follow_without_read_permission_is_refused()
    {
        var harness = new CoreHarness();
        var (follow, sent) = Begin(harness);
        harness.RefuseFrame(ClientFrame.Follow, sent.Id, AnswerCode.NotAllowed, "no permission");
        Assert.Equal(["not allowed: no permission"], follow.Events);
    }

    private sealed class RecordingFollow() : Follow(PrimitiveKind.Map, "m"u8.ToArray(), [], [])
    {
        public List<string> Events { get; } = [];

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value) =>
            Events.Add($"{Encoding.UTF8.GetString(key)}{(isThere ? "=" + Encoding.UTF8.GetString(value) : "")} {version}");

        protected internal override void OnConsistent(long version) => Events.Add($"whole {version}");

        protected internal override void OnRefused(string reason) => Events.Add("refused: " + reason);

        protected internal override void OnNotAllowed(string reason) => Events.Add("not allowed: " + reason);

        protected internal override void OnUnavailable(string reason) => Events.Add("unavailable: " + reason);
    }
}
