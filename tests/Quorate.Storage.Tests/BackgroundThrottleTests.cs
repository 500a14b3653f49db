using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

public class BackgroundThrottleTests
{
    private const int Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(BackgroundPace.Urgent, 1, 0)]
    [InlineData(BackgroundPace.Routine, 1, 64 * 20)]
    [InlineData(BackgroundPace.Routine, Mebibyte / 4, 64 * 5)]
    [InlineData(BackgroundPace.Routine, 0, 45)]
    [InlineData(BackgroundPace.Backup, 1, 64 * 60)]
    [InlineData(BackgroundPace.Backup, Mebibyte / 4, 64 * 10)] // the journal fills half a segment meanwhile
    [InlineData(BackgroundPace.Backup, 0, 45)] // only until the journal counts as idle
    public void A_segment_is_delayed_only_while_the_journal_is_busy_and_far_behind(object pace, int bytesPerStep, int expectedMillis)
    {
        long slept = 0,
            written = 0;
        BackgroundThrottle throttle = null!;
        throttle = new BackgroundThrottle(millis =>
        {
            slept += millis;
            throttle.Update((BackgroundPace)pace, written += bytesPerStep);
        });
        throttle.Update((BackgroundPace)pace, 0);
        for (int i = 0; i < 64; i++)
            throttle.Pause(Mebibyte);
        Assert.Equal(expectedMillis, slept);
    }

    [Fact]
    public void Large_pieces_are_synced_beside_a_busy_journal_even_when_urgent()
    {
        var throttle = new BackgroundThrottle(_ => Assert.Fail("Urgent work must not pause."));
        throttle.Update(BackgroundPace.Urgent, 1);
        Assert.True(throttle.Pause(Mebibyte));
        Assert.False(throttle.Pause(4096));
    }
}
