using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Pbft;

/// <summary>Worlds from seeds in which some members, and some clients, lie.</summary>
[Trait("Tier", "Slow")]
public class PbftWorldTests(ITestOutputHelper output)
{
    private static SimOptions Options { get; } = new() { World = WorldKind.Pbft };

    [Fact]
    public void The_same_seed_is_the_same_world()
    {
        for (ulong seed = 1; seed <= 6; seed++)
            Assert.Equal(SimRun.Run(seed, Options), SimRun.Run(seed, Options with { Line = _ => { } }));
    }

    /// <summary>
    /// 1096: more to do than a slow disk allows; the group changed views all the time, a joiner waited for ever. 302950: primaries in turn, each of which served those that ask much first. 321941: the second copy of a snapshot's last part came between its file and the core.
    /// 320795: a proof of serving by a member that lost its disk since. 501650: who lags asked two liars again and again for what nobody else had any more.
    /// </summary>
    [Theory]
    [InlineData(1096)]
    [InlineData(302950)]
    [InlineData(320795)]
    [InlineData(321941)]
    [InlineData(501650)]
    public void A_seed_that_broke_a_promise_once_holds_it(ulong seed)
    {
        var outcome = SimRun.Run(seed, Options);
        Assert.True(outcome.Broken is null, $"{outcome.Broken} is broken\n{outcome.Detail}");
    }

    [Fact]
    public void Who_does_not_lie_agrees_and_goes_on()
    {
        ulong seeds = Amounts.Of(15, 1_000);
        long operations = 0,
            faults = 0;
        for (ulong seed = 0; seed < seeds; seed++)
        {
            var outcome = SimRun.Run(seed, Options);
            Assert.True(
                outcome.Broken is null,
                $"{outcome.Broken} is broken; to see it again: ./quorate sim --protocol pbft --seed {seed}\n{outcome.Detail}"
            );
            operations += outcome.Operations;
            faults += outcome.Faults;
        }
        // A world that is clean because nothing was decided in it proves nothing (pbft.md §9).
        output.WriteLine($"{operations} operations, {faults} faults");
        Assert.True(operations > 20 * (long)seeds && faults > 2 * (long)seeds, $"{operations} operations, {faults} faults: too tame");
    }
}
