namespace Quorate.Protocols.Tests.MultiPaxos;

public class MultiPaxosSimulationTests
{
    private static ulong FirstSeed => ulong.TryParse(Environment.GetEnvironmentVariable("QUORATE_SEED"), out ulong n) ? n : 0;

    private static ulong Seeds => Amounts.Seeds(250, 600);

    [Fact]
    public void Seeded_worlds_keep_every_promise_and_heal()
    {
        var failures = new List<string>();
        int holes = 0;
        for (ulong seed = FirstSeed; seed < FirstSeed + Seeds && failures.Count < 8; seed++)
        {
            try
            {
                holes += MultiPaxosWorld.Run(seed).HolesClosed;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                failures.Add(
                    $"seed {seed}, {WorldShape.Of(seed)}: {e.Message} {e.StackTrace?.Split('\n')[Math.Min(1, e.StackTrace.Split('\n').Length - 1)]}"
                );
            }
        }
        Assert.True(failures.Count == 0, string.Join("\n", failures));
        if (Seeds >= 500)
            Assert.True(holes > 0, "no world closed a hole: too tame");
    }

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        for (ulong seed = 0; seed < 8; seed++)
            Assert.Equal(MultiPaxosWorld.Run(seed).Trace.Value, MultiPaxosWorld.Run(seed).Trace.Value);
    }
}
