using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Checks how a leader learns that it must resign, and that it leaves only after its caller was notified.</summary>
public class DisplacementTests
{
    private readonly Stage _stage = new();
    private readonly HeardPlace _leader = new("billing", PrimitiveKind.Election);
    private readonly long _watch;

    public DisplacementTests()
    {
        _stage.Serve();
        _stage.Core.Waiters.Enter(_leader);
        _stage.Pump();
        _stage.Answer(_stage.Expect(ClientFrame.Command).Id, Stage.Joined(70));
        _watch = _stage.Expect(ClientFrame.Watch).Id;
    }

    [Fact]
    public void A_leader_that_does_not_stop_leaves_one_session_timeout_after_it_was_notified()
    {
        _stage.Change(_watch, 70, EntryFlags.Promoted);
        Assert.Equal(["granted 70"], _leader.Heard);
        _stage.Change(_watch, 70, EntryFlags.Promoted | EntryFlags.Displaced);
        Assert.Equal(["granted 70", "lost"], _leader.Heard);
        for (int second = 1; second <= 9; second++)
        {
            Assert.Equal(WaiterState.Held, _leader.State);
            _stage.Run(Stage.Second);
            var sent = _stage.Read();
            Assert.Equal(second == 9, sent.Exists(frame => frame is { Kind: ClientFrame.Command, Operation: WaitQueueOperation.Leave }));
            foreach (var ping in sent.Where(frame => frame.Kind == ClientFrame.Ping))
                _stage.Pong(ping.Id);
        }
    }

    [Fact]
    public void A_leader_whose_watch_is_refused_keeps_leading_and_watches_again_on_its_next_connection()
    {
        _stage.RefuseFrame(ClientFrame.Watch, _watch, AnswerCode.Invalid, "too many watches");
        _stage.ExpectNothing();
        Assert.Equal(["granted 70"], _leader.Heard);
        _stage.Break();
        _stage.Serve(last: 1);
        _stage.Change(_stage.Expect(ClientFrame.Watch).Id, 70, EntryFlags.Displaced);
        Assert.Equal(["granted 70", "lost"], _leader.Heard);
    }

    [Fact]
    public void A_leader_whose_entry_is_gone_has_lost_and_does_not_join_again()
    {
        _stage.Change(_watch, -1);
        Assert.Equal(["granted 70", "lost"], _leader.Heard);
        _stage.Expect(ClientFrame.Unwatch);
    }
}
