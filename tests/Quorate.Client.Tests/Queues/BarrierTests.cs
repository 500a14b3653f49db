using Quorate.Client.Core;
using Quorate.Client.Tests.Connected;
using Quorate.Client.Tests.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Queues;

public class BarrierTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task As_many_as_take_part_go_on_together_phase_after_phase()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        long last = 0;
        for (int phase = 0; phase < 20; phase++)
        {
            var first = one.GetBarrier("gate", 3).SignalAndWaitAsync();
            var second = two.GetBarrier("gate", 3).SignalAndWaitAsync();
            await one.GetCounter("any").IncrementAsync(); // the number that comes last counts: that is the four
            using var cancelling = new CancellationTokenSource();
            var givesUp = two.GetBarrier("gate", 4).SignalAndWaitAsync(cancelling.Token);
            await two.GetCounter("any").IncrementAsync(); // the members know of those who wait
            Assert.False(first.IsCompleted || second.IsCompleted);
            await cancelling.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givesUp);
            await two.GetCounter("any").IncrementAsync();
            Assert.False(first.IsCompleted || second.IsCompleted);
            long third = await one.GetBarrier("gate", 3).SignalAndWaitAsync().WaitAsync(s_long);
            Assert.Equal((third, third), (await first.WaitAsync(s_long), await second.WaitAsync(s_long)));
            Assert.True(third > last);
            last = third;
        }
    }

    /// <summary>
    /// The barrier may have opened unheard: then the others went on, and one that came again would count for their next phase.
    /// </summary>
    [Fact]
    public void Who_loses_its_session_does_not_arrive_again()
    {
        var stage = new Stage();
        stage.Serve();
        var place = new HeardPlace { IsUnrepeatable = true, WaitsIndefinitely = true };
        stage.Core.Waiters.Enter(place);
        stage.Pump();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(0));
        stage.Break();
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.UnknownSession);
        Assert.Equal(["Lost"], place.Heard);
        stage.Serve();
        stage.ExpectNothing();
        Assert.Equal(WaiterState.Out, place.State);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task A_participant_that_was_counted_does_not_report_cancellation()
    {
        await using var wire = new CutWire(member.Address);
        await using var silent = QuorateClient.Create(wire.Address);
        await using var other = member.Connect();
        using var cancel = new CancellationTokenSource();
        var counted = silent.GetBarrier("unconfirmed", 2).SignalAndWaitAsync(cancel.Token);
        await silent.GetCounter("any").IncrementAsync();
        wire.DropsAnswers = true;
        await other.GetBarrier("unconfirmed", 2).SignalAndWaitAsync().WaitAsync(s_long);
        await cancel.CancelAsync();
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => counted.WaitAsync(s_long));
    }

    [Fact]
    public async Task A_cancellation_that_arrives_after_the_opening_returns_the_phase()
    {
        await using var wire = new CutWire(member.Address);
        await using var late = QuorateClient.Create(wire.Address);
        await using var other = member.Connect();
        using var cancel = new CancellationTokenSource();
        var counted = late.GetBarrier("late", 2).SignalAndWaitAsync(cancel.Token);
        for (int i = 0; i < 2; i++)
            await late.GetCounter("any").IncrementAsync(); // the arrival and then its watch are answered
        wire.DropsAnswers = true;
        long phase = await other.GetBarrier("late", 2).SignalAndWaitAsync().WaitAsync(s_long);
        await other.GetCounter("any").IncrementAsync();
        wire.DropsAnswers = false;
        await cancel.CancelAsync();
        Assert.Equal(phase, await counted.WaitAsync(s_long));
    }
}
