using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

public class BackgroundThrottleTests
{
    private const int Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(false, 1, 0)]
    [InlineData(true, 1, 64 * 60)]
    [InlineData(true, Mebibyte / 4, 64 * 10)] // the journal fills half a segment meanwhile
    [InlineData(true, 0, 45)] // only until the journal counts as idle
    public void A_segment_is_delayed_only_while_the_journal_is_busy_and_far_behind(bool isActive, int bytesPerStep, int expectedMillis)
    {
        long slept = 0, written = 0;
        BackgroundThrottle throttle = null!;
        throttle = new BackgroundThrottle(millis =>
        {
            slept += millis;
            throttle.Update(isActive, written += bytesPerStep);
        });
        throttle.Update(isActive, 0);
        for (int i = 0; i < 64; i++) throttle.Pause(Mebibyte);
        Assert.Equal(expectedMillis, slept);
    }
}
