using Quorate.Protocols.Zab;
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.Zab;

[Trait("Tier", "Slow")]
public class ZabSimulationTests(ITestOutputHelper output)
{
    private static ulong FirstSeed => ulong.TryParse(Environment.GetEnvironmentVariable("QUORATE_SEED"), out ulong n) ? n : 0;

    private static ulong Seeds => Amounts.Seeds(300, 600);

    [Fact]
    public void Seeded_worlds_keep_every_promise_and_heal()
    {
        var failures = new List<string>();
        long steps = 0;
        for (ulong seed = FirstSeed; seed < FirstSeed + Seeds && failures.Count < 8; seed++)
        {
            try
            {
                steps += ZabWorld.Run(seed).Steps;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                failures.Add(
                    $"seed {seed}, {ZabWorldShape.Of(seed)}: {e.Message} {e.StackTrace?.Split('\n')[Math.Min(1, e.StackTrace.Split('\n').Length - 1)]}"
                );
            }
        }
        Assert.True(failures.Count == 0, string.Join("\n", failures));
        Assert.True(steps > 0);
    }

    /// <summary>Seeds that showed something when they were first run; what it was stands beside each.</summary>
    [Theory]
    // The one that called knew of neither the voter that was ahead of it nor that a third had left: it yielded to nobody, and all turned
    // to it again and again.
    [InlineData(13_405)]
    public void Seeds_that_found_something(ulong seed) => Assert.True(ZabWorld.Run(seed).Steps > 0);

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        for (ulong seed = 0; seed < 8; seed++)
            Assert.Equal(ZabWorld.Run(seed).Trace.Value, ZabWorld.Run(seed).Trace.Value);
    }

    /// <summary>With messages of 0.2 to 3 ms and disks of 0.1 to 2 ms. The must is 300 ms, a lost link is a hint to look at once.</summary>
    [Theory]
    [InlineData(ElectionKind.Fast, true, 120)]
    [InlineData(ElectionKind.Leader, true, 300)]
    [InlineData(ElectionKind.Auth, true, 120)]
    [InlineData(ElectionKind.Fast, false, 300)]
    public void A_dead_leader_is_replaced_in_time(object election, bool linksReset, int mostMillis)
    {
        long[] times =
        [
            .. Enumerable.Range(0, 100).Select(seed => ZabWorld.TimeToReplace((ulong)seed, (ElectionKind)election, linksReset)).Order(),
        ];
        output.WriteLine($"{((ElectionKind)election)}: median {times[50] / 1000.0} ms, most {times[^1] / 1000.0} ms");
        Assert.True(times[0] >= 0, "nobody leads any more");
        Assert.True(times[^1] <= mostMillis * 1000, $"{times[^1]} micros without a leader");
    }
}
