using Quorate.Client.Core;
using Quorate.Client.Tests.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Gossip;

/// <summary>Tests what a gossip client sends when its member stalls or refuses a request.</summary>
public sealed class GossipCoreTests
{
    private const long Second = CoreHarness.Second,
        MemberTime = 500 * Second;
    private readonly ScriptedNetwork _network = new();
    private readonly GossipCore _core;
    private long _now;

    public GossipCoreTests() => _core = new(_network, new ClientSettings { Servers = ["a:1", "b:1"], SessionTimeoutMillis = 9_000 }, "g");

    [Fact]
    public void Writes_expire_before_the_client_leaves_a_stalled_member_and_only_reads_are_resent()
    {
        var write = Submit(GossipFrame.Write);
        Serve();
        Run(2 * Second);
        var remove = Submit(GossipFrame.Remove);
        Assert.Equal([MemberTime + 2_700_000, MemberTime + 2_700_000], TakeFrames().Select(static f => BitConverter.ToInt64(f, 9)));
        Submit(GossipFrame.Read);
        Run(Second);
        Assert.Equal(("unknown", "unknown"), (write.Outcome, remove.Outcome));
        Run(Second);
        Serve();
        Assert.Equal((byte)GossipFrame.Read, Assert.Single(TakeFrames())[0]);
    }

    [Fact]
    public void A_connection_may_take_longer_after_a_round_of_attempts_has_timed_out()
    {
        Submit(GossipFrame.Read);
        while (_network.Dials.Count < 3)
            Run(Second / 10);
        Run(3 * Second);
        Assert.False(_network.Dials[2].IsAborted);
    }

    [Fact]
    public void An_older_member_is_not_sent_a_listing_that_would_close_the_connection()
    {
        var listing = Submit(GossipFrame.Inventory);
        Submit(GossipFrame.Read);
        Serve();
        Assert.Equal("answered", listing.Outcome);
        Assert.Equal((byte)GossipFrame.Read, Assert.Single(TakeFrames())[0]);
    }

    [Fact]
    public void A_stalled_member_is_dropped_although_every_call_was_canceled()
    {
        var call = Submit(GossipFrame.Write);
        Serve();
        Assert.True(_core.Cancel(call));
        Run(3 * Second);
        Assert.True(_network.Dials[0].IsAborted);
        Assert.Null(call.Outcome);
    }

    [Fact]
    public void Writes_after_a_refused_one_are_resent_and_an_older_member_gets_no_deadline()
    {
        var first = Submit(GossipFrame.Write);
        Submit(GossipFrame.Add);
        Serve();
        Answer((byte)GossipFrame.Write, first.Id, AnswerCode.Busy, static w => w.Text("stopping"));
        Run(Second);
        Serve(hasClock: false);
        Assert.Equal([GossipFrame.Write, GossipFrame.Add], TakeFrames().Select(static f => (GossipFrame)f[0]));
    }

    [Fact]
    public void A_write_waits_for_a_recent_reading_of_the_members_clock()
    {
        var read = Submit(GossipFrame.Read);
        Serve();
        Answer((byte)GossipFrame.Read, read.Id, AnswerCode.Done, static _ => { });
        TakeFrames();
        Run(100 * Second);
        Submit(GossipFrame.Write);
        Assert.Equal(GossipWire.ClockFrame, Assert.Single(TakeFrames())[0]);
        Answer(GossipWire.ClockFrame, 0, AnswerCode.Done, static w => w.Int64(2 * MemberTime));
        Assert.Equal(2 * MemberTime + 2_700_000, BitConverter.ToInt64(Assert.Single(TakeFrames()), 9));
    }

    [Fact]
    public void A_large_write_gets_its_deadline_after_its_last_piece_was_answered()
    {
        var write = Submit(GossipFrame.Write, bytes: 10 * 16 * 1024);
        Serve(level: Since.FramePieces);
        Assert.Equal(Enumerable.Repeat(GossipWire.PieceFrame, 10), TakeFrames().Select(static f => f[0]));
        for (int piece = 1; piece <= 10; piece++)
        {
            Assert.Empty(TakeFrames());
            Run(2 * Second); // together more than the session timeout
            Answer(GossipWire.ClockFrame, 0, AnswerCode.Done, w => w.Int64(MemberTime + _now));
        }
        byte[] request = Assert.Single(TakeFrames());
        Assert.Equal((byte)GossipFrame.Write | GossipWire.HasDeadline | GossipWire.HasPieces, request[0]);
        Assert.Equal(MemberTime + _now + 2_700_000, BitConverter.ToInt64(request, 9));
        Assert.Null(write.Outcome);
    }

    [Fact]
    public void A_write_whose_pieces_stall_is_sent_whole_to_an_older_member()
    {
        var write = Submit(GossipFrame.Write, bytes: 100_000);
        Serve(level: Since.FramePieces);
        Run(3 * Second);
        Run(Second);
        Serve(level: Since.FramePieces - 1);
        Assert.Equal(17 + 100_000, Assert.Single(TakeFrames()).Length);
        Assert.Null(write.Outcome);
    }

    private void Run(long micros) => _core.Poll(new Instant(_now += micros, 0));

    private RecordedCall Submit(GossipFrame kind, int bytes = 0)
    {
        var call = new RecordedCall(kind, bytes);
        _core.Submit(call);
        Run(0);
        return call;
    }

    private void Serve(bool hasClock = true, RulesLevel level = RulesLevel.Initial) =>
        Answer((byte)GossipFrame.Hello, 0, AnswerCode.Done, w =>
        {
            w.Text("");
            ClusterIds.Write(w, 1);
            if (hasClock)
                w.Int64(MemberTime);
            if (level != RulesLevel.Initial)
                w.Byte((byte)level);
        });

    private void Answer(byte kind, long id, AnswerCode code, Action<ByteWriter> fields)
    {
        var w = new ByteWriter();
        int start = TypedFrames.Begin(w, kind);
        w.Int64(id);
        w.Byte((byte)code);
        fields(w);
        TypedFrames.End(w, start);
        ((IConnectionOwner)_core).OnBytes(_network.Last, w.Written);
        Run(0);
    }

    private List<byte[]> TakeFrames()
    {
        var frames = new List<byte[]>();
        for (var r = new ByteReader(_network.Last.Output.Written); !r.AtEnd; )
            frames.Add(r.Sized().ToArray());
        _network.Last.Output.Clear();
        return frames;
    }

    private sealed class RecordedCall(GossipFrame kind, int bytes) : GossipCall(kind, new byte[bytes])
    {
        public string? Outcome { get; private set; }

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => Outcome = "answered";

        protected internal override void OnUnavailable(string reason) => Outcome = "unavailable";

        protected internal override void OnOutcomeUnknown(string reason) => Outcome = "unknown";
    }
}
