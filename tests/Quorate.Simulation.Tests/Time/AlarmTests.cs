using Quorate.Simulation.Time;

namespace Quorate.Simulation.Tests.Time;

public class AlarmTests
{
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void An_alarm_fires_once_at_the_time_that_was_set_last(ulong seed)
    {
        var schedule = new Schedule();
        var prng = new Prng(seed);
        long firedAt = 0,
            firings = 0,
            expected = Instant.Never,
            expectedFirings = 0;
        var alarm = new Alarm(schedule, () =>
        {
            firedAt = schedule.NowMicros;
            firings++;
        });
        for (int i = 0; i < 2_000; i++)
        {
            switch (prng.Below(4))
            {
                case 0:
                    alarm.Set(expected = schedule.NowMicros + prng.Below(100));
                    break;
                case 1:
                    long at = schedule.NowMicros + prng.Below(100);
                    alarm.SetEarlier(at);
                    expected = Math.Min(expected, at);
                    break;
                case 2 when prng.Chance(0.2):
                    alarm.Clear();
                    expected = Instant.Never;
                    break;
                default:
                    break;
            }
            Assert.Equal(expected, alarm.At);
            long until = schedule.NowMicros + prng.Below(60);
            bool due = expected <= until;
            while (schedule.Step(until)) { }
            if (due)
            {
                Assert.Equal(expected, firedAt);
                expectedFirings++;
                expected = Instant.Never;
            }
            Assert.Equal(expectedFirings, firings);
        }
    }
}
