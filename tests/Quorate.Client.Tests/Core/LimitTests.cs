using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>
/// What is held for a limited time is lost before the members give it to others, who count from the grant (primitives.md §5).
/// </summary>
public class LimitTests
{
    private static HeardPlace Place() => new() { MaxHoldMicros = 10 * Stage.Second, ReassignAfterMicros = 12 * Stage.Second };

    /// <summary>The session lives on: its pings are answered.</summary>
    private static void Live(Stage stage, long micros)
    {
        for (long until = stage.Now + micros; stage.Now < until; )
        {
            stage.Run(Math.Min(Stage.Second, until - stage.Now));
            foreach (var ping in stage.Read().Where(s => s.Kind == ClientFrame.Ping))
                stage.Pong(ping.Id);
        }
    }

    [Fact]
    public void It_is_held_for_its_time_and_lost_then()
    {
        var stage = new Stage();
        stage.Serve();
        var place = Place();
        stage.Core.Waiters.Enter(place);
        stage.Pump();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(5));
        Assert.False(place.IsLate);
        Live(stage, 10 * Stage.Second - 1);
        Assert.Equal(["granted 5"], place.Heard);
        Live(stage, 1);
        Assert.Equal(["granted 5", "lost"], place.Heard);
        Assert.Equal(WaiterState.Out, place.State);
    }

    [Fact]
    public void Who_hears_late_lets_the_time_begin_anew_and_counts_from_the_asking()
    {
        var stage = new Stage();
        stage.Serve();
        var place = Place();
        stage.Core.Waiters.Enter(place);
        stage.Pump();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(0));
        long watch = stage.Expect(ClientFrame.Watch).Id;
        Live(stage, 5 * Stage.Second);
        stage.Change(watch, 6); // it may have been granted just after the asking: 7 seconds are left for sure
        Assert.True(place.IsLate);
        long begun = stage.Now;
        Live(stage, 4 * Stage.Second); // the members take a while to let the time begin anew
        stage.Core.Waiters.Limit(place, begun);
        Live(stage, 8 * Stage.Second - 1);
        Assert.Equal(["granted 6"], place.Heard);
        Live(stage, 1);
        Assert.Equal(["granted 6", "lost"], place.Heard);
    }
}
