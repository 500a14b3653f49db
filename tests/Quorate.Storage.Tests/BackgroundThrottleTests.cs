using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

public class BackgroundThrottleTests
{
    private const int Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(BackgroundPace.Urgent, 1, 0)]
    [InlineData(BackgroundPace.Routine, 16 * 1024, 64 * 20)]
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

    [Theory]
    [InlineData(BackgroundPace.Routine, 8192, 16, true)]
    [InlineData(BackgroundPace.Routine, 8192, 15, false)]
    [InlineData(BackgroundPace.Routine, 12288, 16, false)]
    [InlineData(BackgroundPace.Urgent, 8192, 16, false)]
    public void Pieces_are_small_only_beside_single_writes(object pace, int batchBytes, int batches, bool areSmall)
    {
        var throttle = new BackgroundThrottle(_ => Assert.Fail("An update must not pause."));
        for (int batch = 1; batch <= batches; batch++)
            throttle.Update((BackgroundPace)pace, batch * batchBytes);
        Assert.Equal(areSmall ? BackgroundThrottle.LightPieceBytes : int.MaxValue, throttle.MaxPieceBytes);
    }

    [Theory, InlineData(1), InlineData(10), InlineData(50)]
    public void Beside_single_writes_the_work_is_three_times_as_fast_as_the_journal(int batchesPerStep)
    {
        long written = 0;
        BackgroundThrottle throttle = null!;
        throttle = new BackgroundThrottle(_ => Write(batchesPerStep));
        Write(16);
        for (int done = 0; done < 60 * Mebibyte; done += throttle.MaxPieceBytes)
            Assert.True(throttle.Pause(throttle.MaxPieceBytes));
        Assert.InRange(written, 19 * Mebibyte, 21 * Mebibyte);

        void Write(int batches)
        {
            for (int i = 0; i < batches; i++)
                throttle.Update(BackgroundPace.Routine, written += 8192);
        }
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
