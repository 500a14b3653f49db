using Quorate.Client.Core;
using Quorate.Client.Tests.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Queues;

public class BarrierTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task All_participants_continue_together_in_each_phase()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        long last = 0;
        for (int phase = 0; phase < 20; phase++)
        {
            var first = one.GetBarrier("gate", 3).SignalAndWaitAsync();
            var second = two.GetBarrier("gate", 3).SignalAndWaitAsync();
            await one.GetCounter("any").IncrementAsync(); // the latest participant count applies, which is four
            using var cancellation = new CancellationTokenSource();
            var abandoned = two.GetBarrier("gate", 4).SignalAndWaitAsync(cancellation.Token);
            await two.GetCounter("any").IncrementAsync(); // the members have received the arrivals
            Assert.False(first.IsCompleted || second.IsCompleted);
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
            await two.GetCounter("any").IncrementAsync();
            Assert.False(first.IsCompleted || second.IsCompleted);
            long third = await one.GetBarrier("gate", 3).SignalAndWaitAsync().WaitAsync(s_timeout);
            Assert.Equal((third, third), (await first.WaitAsync(s_timeout), await second.WaitAsync(s_timeout)));
            Assert.True(third > last);
            last = third;
        }
    }

    /// <summary>
    /// The barrier may have opened without the client's knowledge. The others have then continued, and a second arrival would count for
    /// their next phase.
    /// </summary>
    [Fact]
    public void A_participant_that_loses_its_session_does_not_arrive_again()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var waiter = new RecordingWaiter { IsUnrepeatable = true, WaitsIndefinitely = true };
        harness.Core.Waiters.Enter(waiter);
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(0));
        harness.Disconnect();
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.UnknownSession);
        Assert.Equal(["Lost"], waiter.Events);
        harness.Connect();
        harness.ExpectNothing();
        Assert.Equal(WaiterState.Out, waiter.State);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task A_participant_that_was_counted_does_not_report_cancellation()
    {
        await using var proxy = new Relay(member.Address);
        await using var silent = QuorateClient.Create(proxy.Address + ";sessionTimeout=4s");
        await using var other = member.Connect();
        using var cancel = new CancellationTokenSource();
        var counted = silent.GetBarrier("unconfirmed", 2).SignalAndWaitAsync(cancel.Token);
        await silent.GetCounter("any").IncrementAsync();
        proxy.DropsAnswers = true;
        await other.GetBarrier("unconfirmed", 2).SignalAndWaitAsync().WaitAsync(s_timeout);
        await cancel.CancelAsync();
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => counted.WaitAsync(s_timeout));
    }

    [Fact]
    public async Task A_cancellation_that_arrives_after_the_opening_returns_the_phase()
    {
        await using var proxy = new Relay(member.Address);
        await using var late = QuorateClient.Create(proxy.Address);
        await using var other = member.Connect();
        using var cancel = new CancellationTokenSource();
        var counted = late.GetBarrier("late", 2).SignalAndWaitAsync(cancel.Token);
        for (int i = 0; i < 2; i++)
            await late.GetCounter("any").IncrementAsync(); // the arrival and then its watch are answered
        proxy.DropsAnswers = true;
        long phase = await other.GetBarrier("late", 2).SignalAndWaitAsync().WaitAsync(s_timeout);
        await other.GetCounter("any").IncrementAsync();
        proxy.DropsAnswers = false;
        await cancel.CancelAsync();
        Assert.Equal(phase, await counted.WaitAsync(s_timeout));
    }
}
