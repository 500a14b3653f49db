namespace Quorate.Kernel.Tests;

/// <summary>Tests the bound and the fairness of the meter, with steps of random sizes (turns.md §2).</summary>
public class TurnMeterTests
{
    private const long Budget = 1_000,
        MaxStep = 5_000;

    private static readonly TurnActivity[] s_activities = [.. Enum.GetValues<TurnActivity>().Where(static a => a != TurnActivity.Urgent)];

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void A_turn_exceeds_its_budget_by_at_most_one_step_and_no_activity_starves(ulong seed)
    {
        var (meter, random) = (new TurnMeter(Budget), new Prng(seed));
        var servedIn = s_activities.ToDictionary(static a => a, static _ => 0);
        for (int turn = 0; turn < 2_000; turn++)
        {
            meter.BeginTurn();
            foreach (var activity in s_activities)
                while (meter.TrySpend(activity, random.Between(1, random.Chance(0.2) ? MaxStep : 100)))
                    servedIn[activity] = turn;
            Assert.InRange(meter.Spent, 1, Budget + MaxStep);
            Assert.InRange(turn - servedIn.Values.Min(), 0, 3 * s_activities.Length);
        }
    }

    [Fact]
    public void Partitions_that_always_have_work_take_turns()
    {
        var meter = new TurnMeter(Budget);
        var claims = new TurnMeter.Claim[5];
        int[] steps = new int[claims.Length];
        for (int turn = 0; turn < 100; turn++)
        {
            meter.BeginTurn();
            for (int i = 0; i < claims.Length; i++)
            for (; meter.MayStep(TurnActivity.Applying, ref claims[i]); steps[i]++)
                meter.Spend(meter.Share / 2);
        }
        Assert.Equal([40, 40, 40, 40, 40], steps);
    }

    [Fact]
    public void Urgent_work_is_counted_but_delays_nothing()
    {
        var meter = new TurnMeter(Budget);
        meter.BeginTurn();
        meter.Spend(10 * Budget);

        Assert.True(meter.MayStep(TurnActivity.Requests));
        Assert.Equal(10 * Budget, meter.Spent);
    }
}
