using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests when a client pauses before it reconnects, as a member with many clients advises.</summary>
public class IdlePauseTests
{
    private const long Milli = 1000;

    [Theory, InlineData(600, 300, 600), InlineData(int.MaxValue, 450, 900)]
    public void An_idle_client_pauses_for_at_most_a_tenth_of_its_session_timeout(int advised, int atLeast, int atMost)
    {
        var harness = Connect(advised);

        harness.Disconnect();

        harness.Run((atLeast * Milli) - 1);
        Assert.Single(harness.Network.Dials);
        harness.Run(((atMost - atLeast) * Milli) + 1);
        Assert.Equal(2, harness.Network.Dials.Count);
    }

    [Theory, InlineData(null), InlineData(0), InlineData(-1)]
    public void Without_advice_an_idle_client_reconnects_at_once(int? advised)
    {
        var harness = Connect(advised);
        harness.Disconnect();
        Assert.Equal(2, harness.Network.Dials.Count);
    }

    [Fact]
    public void The_holder_of_a_lock_reconnects_at_once()
    {
        var harness = Connect(600);
        harness.Core.Waiters.Enter(new RecordingWaiter());
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(token: 5));

        harness.Disconnect();

        Assert.Equal(2, harness.Network.Dials.Count);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_call_or_disposal_ends_the_pause(bool isDisposed)
    {
        var harness = Connect(600);
        harness.Disconnect();

        if (isDisposed)
            harness.Core.Close();
        else
            harness.Core.Waiters.Enter(new RecordingWaiter());
        harness.Poll();

        Assert.Equal(2, harness.Network.Dials.Count);
    }

    private static CoreHarness Connect(int? advised)
    {
        var harness = new CoreHarness { Cluster = 1, IdlePauseMillis = advised };
        harness.Connect();
        return harness;
    }
}
