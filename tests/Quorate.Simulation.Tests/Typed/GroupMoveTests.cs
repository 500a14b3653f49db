using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>
/// Operators drain and balance five members under all faults, with three replicas per partition. The simulation checks that no acknowledged
/// write is lost and that every move completes.
/// </summary>
[Trait("Tier", "Slow")]
public class GroupMoveTests(ITestOutputHelper output)
{
    [Theory, InlineData(124)]
    public void Replicas_move_under_faults(ulong seed)
    {
        int moved = 0,
            explained = 0;
        SeededRun.AssertPasses(
            seed,
            new SimOptions
            {
                World = WorldKind.Groups,
                FaultMicros = 6_000_000,
                Line = line =>
                {
                    moved += line.Contains("replica has moved to another member", StringComparison.Ordinal) ? 1 : 0;
                    explained += line.Contains("the replica on this member was removed", StringComparison.Ordinal) ? 1 : 0;
                },
            }
        );
        output.WriteLine($"{moved} replicas moved");
        Assert.True(moved >= 2, $"{moved} replicas moved");
        Assert.True(explained > 0, "no member logged why its replica stopped serving");
    }
}
