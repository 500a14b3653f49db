namespace Quorate.Protocols.Tests.Totem;

[Trait("Tier", "Slow")]
public class TotemSimulationTests
{
    private static ulong FirstSeed => ulong.TryParse(Environment.GetEnvironmentVariable("QUORATE_SEED"), out ulong n) ? n : 0;

    [Fact]
    public void Rings_in_every_component_keep_every_promise_and_become_one() => Hunt(Amounts.Seeds(150, 300), seed => RingWorld.Run(seed));

    [Fact]
    public void The_log_on_the_ring_keeps_every_promise_and_decides_again() =>
        Hunt(Amounts.Seeds(200, 400), seed => PrimaryWorld.Run(seed));

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        for (ulong seed = 0; seed < 8; seed++)
            Assert.Equal(PrimaryWorld.Run(seed).Trace.Value, PrimaryWorld.Run(seed).Trace.Value);
    }

    private static void Hunt(ulong seeds, Action<ulong> run)
    {
        var failures = new List<string>();
        for (ulong seed = FirstSeed; seed < FirstSeed + seeds && failures.Count < 8; seed++)
        {
            try
            {
                run(seed);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                failures.Add(
                    $"seed {seed}, {Weather.Of(seed)}: {e.Message} {e.StackTrace?.Split('\n')[Math.Min(1, e.StackTrace.Split('\n').Length - 1)]}"
                );
            }
        }
        Assert.True(failures.Count == 0, string.Join("\n", failures));
    }
}
