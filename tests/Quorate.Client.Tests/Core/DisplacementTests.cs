using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Checks how a leader learns that it must resign, and that it leaves only after its caller was notified.</summary>
public class DisplacementTests
{
    private readonly CoreHarness _harness = new();
    private readonly RecordingWaiter _leader = new("billing", PrimitiveKind.Election);
    private readonly long _watch;

    public DisplacementTests()
    {
        _harness.Connect();
        _harness.Core.Waiters.Enter(_leader);
        _harness.Poll();
        _harness.Answer(_harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(70));
        _watch = _harness.Expect(ClientFrame.Watch).Id;
    }

    [Fact]
    public void A_leader_that_does_not_stop_leaves_one_session_timeout_after_it_was_notified()
    {
        _harness.Change(_watch, 70, EntryFlags.Promoted);
        Assert.Equal(["granted 70"], _leader.Events);
        _harness.Change(_watch, 70, EntryFlags.Promoted | EntryFlags.Displaced);
        Assert.Equal(["granted 70", "lost"], _leader.Events);
        for (int second = 1; second <= 9; second++)
        {
            Assert.Equal(WaiterState.Held, _leader.State);
            _harness.Run(CoreHarness.Second);
            var sent = _harness.Read();
            Assert.Equal(second == 9, sent.Exists(frame => frame is { Kind: ClientFrame.Command, Operation: WaitQueueOperation.Leave }));
            foreach (var ping in sent.Where(frame => frame.Kind == ClientFrame.Ping))
                _harness.Pong(ping.Id);
        }
    }

    [Fact]
    public void A_leader_whose_watch_is_refused_keeps_leading_and_watches_again_on_its_next_connection()
    {
        _harness.RefuseFrame(ClientFrame.Watch, _watch, AnswerCode.Invalid, "too many watches");
        _harness.ExpectNothing();
        Assert.Equal(["granted 70"], _leader.Events);
        _harness.Disconnect();
        _harness.Connect(last: 1);
        _harness.Change(_harness.Expect(ClientFrame.Watch).Id, 70, EntryFlags.Displaced);
        Assert.Equal(["granted 70", "lost"], _leader.Events);
    }

    [Fact]
    public void A_leader_whose_entry_is_gone_has_lost_and_does_not_join_again()
    {
        _harness.Change(_watch, -1);
        Assert.Equal(["granted 70", "lost"], _leader.Events);
        _harness.Expect(ClientFrame.Unwatch);
    }
}
