using Quorate.Client.Assignments;
using Xunit.Abstractions;
using static Quorate.AssignmentInstanceState;

namespace Quorate.Client.Tests.Assignments;

/// <summary>Checks the invariants of the planner on seeded inputs (assignments.md §1, §2).</summary>
public sealed class PlannerTests(ITestOutputHelper output)
{
    [Fact]
    public void Any_input_gives_a_balanced_and_stable_plan_with_the_fewest_moves()
    {
        for (int seed = 0; seed < (int)Amounts.Of(1_500, 100_000); seed++)
        {
            var random = new Random(seed);
            var fleet = Fleet.Draw(random);
            var before = fleet.Owners();
            string[] receivers = fleet.Receivers();
            var shuffled = AssignmentPlanner.Plan(
                fleet.Keys.OrderBy(_ => random.Next()).ToHashSet(),
                fleet.Instances.OrderBy(_ => random.Next()).ToDictionary(),
                [.. fleet.Plan.OrderBy(_ => random.Next())]
            );

            var change = fleet.Replan();

            Assert.Equal(change.Added, shuffled.Added);
            Assert.Equal(change.Removed, shuffled.Removed);
            Assert.True(fleet.Replan().IsEmpty, $"seed {seed} is not stable");
            if (receivers.Length > 0)
                AssertOptimal(fleet, before, receivers, change);
            else
                Assert.Empty(change.Added);
        }
    }

    /// <param name="surge">The number of new instances that start before as many old ones stop, or its negative for the opposite order.</param>
    [Theory, Trait("Tier", "Slow")]
    [InlineData(64, 3, 1), InlineData(64, 10, 1), InlineData(64, 10, -1), InlineData(64, 50, 1), InlineData(64, 50, -1)]
    [InlineData(2_000, 50, 1), InlineData(2_000, 50, -1), InlineData(2_000, 48, 12), InlineData(2_000, 48, -12), InlineData(2_000, 20, 20)]
    public void A_rolling_deployment_moves_no_key_again_and_again(int keys, int instances, int surge)
    {
        var fleet = new Fleet(keys);
        var random = new Random(keys + instances);
        for (int i = 0; i < instances; i++)
            fleet.Join(random);
        for (int deployment = 0; deployment < 3; deployment++)
        {
            fleet.Moves.Clear();
            foreach (string[] old in fleet.Instances.Keys.OrderBy(_ => random.Next()).ToArray().Chunk(Math.Abs(surge)))
            {
                Array.ForEach(surge < 0 ? old : [], fleet.Leave);
                Array.ForEach(old, _ => fleet.Join(random));
                Array.ForEach(surge > 0 ? old : [], fleet.Leave);
            }
            output.WriteLine($"mean {fleet.Moves.Values.Average():0.00}, most {fleet.Moves.Values.Max()}");
            Assert.InRange(fleet.Moves.Values.Average(), 1, 2.5);
            Assert.InRange(fleet.Moves.Values.Max(), 1, 4 + int.Log2(Math.Abs(surge))); // the new instances of a batch also take from each other
        }
    }

    private static void AssertOptimal(Fleet fleet, Dictionary<string, string> before, string[] receivers, PlanChange change)
    {
        var after = fleet.Owners();
        Assert.Equal(fleet.Keys.Order(), fleet.Plan.Select(static entry => entry.Key).Order());
        int ShareOf(string id) => after.Values.Count(id.Equals);
        int smallest = receivers.Min(ShareOf);
        string[] resting = [.. fleet.Instances.Keys.Except(receivers).Where(fleet.IsResting)];
        Assert.DoesNotContain(change.Added, entry => !receivers.Contains(entry.Instance));
        Assert.All(resting, id => Assert.InRange(ShareOf(id), Math.Min(before.Values.Count(id.Equals), smallest), smallest + 1));
        Assert.Equal(fleet.Keys.Count, receivers.Concat(resting).Sum(ShareOf));
        Assert.InRange(receivers.Max(ShareOf) - smallest, 0, 1);

        // The most keys stay if the largest shares go to the instances that had the most.
        string[] owners = [.. receivers, .. resting.Where(id => ShareOf(id) >= smallest)];
        int[] shares = Array.ConvertAll(owners, ShareOf);
        int staying = owners.Select(id => before.Values.Count(id.Equals)).Order().Zip(shares.Order(), Math.Min).Sum();
        Assert.Equal(shares.Sum() - staying, change.Added.Count);
    }

    private sealed class Fleet(int keys)
    {
        public HashSet<string> Keys { get; } = [.. Enumerable.Range(0, keys).Select(static key => $"{key}")];

        public Dictionary<string, AssignmentInstanceState> Instances { get; } = [];

        public List<Placement> Plan { get; private set; } = [];

        public Dictionary<string, int> Moves { get; } = [];

        /// <summary>Draws a plan with missing, repeated and removed keys, and with instances that are gone.</summary>
        public static Fleet Draw(Random random)
        {
            var fleet = new Fleet(random.Next(40));
            for (int i = random.Next(7); i > 0; i--)
                fleet.Instances[$"i{random.Next(8)}"] = random.Next(2) == 0 ? Healthy : (AssignmentInstanceState)random.Next(4);
            var drawn = Enumerable
                .Range(0, random.Next(70))
                .Select(_ => new Placement($"{random.Next(45)}", $"i{random.Next(8)}", random.Next(1, 5)));
            fleet.Plan = [.. drawn.DistinctBy(static entry => (entry.Key, entry.Instance))];
            return fleet;
        }

        public bool IsResting(string id) => Instances.TryGetValue(id, out var state) && state == Resting;

        public string[] Receivers() =>
            [.. Instances.Keys.Where(id => Instances.ContainsValue(Healthy) ? Instances[id] == Healthy : Instances[id] != Leaving)];

        public Dictionary<string, string> Owners() =>
            Plan.Where(entry => Keys.Contains(entry.Key))
                .OrderByDescending(static entry => entry.Round)
                .ThenBy(static entry => entry.Instance, StringComparer.Ordinal)
                .DistinctBy(static entry => entry.Key)
                .ToDictionary(static entry => entry.Key, static entry => entry.Instance);

        public void Join(Random random)
        {
            Instances[$"{random.Next():x}"] = Healthy;
            Replan();
        }

        public void Leave(string id)
        {
            Instances.Remove(id);
            Replan();
        }

        /// <summary>Applies a change as the stored map does.</summary>
        public PlanChange Replan()
        {
            var change = AssignmentPlanner.Plan(Keys, Instances, Plan);
            var stored = Plan.ToDictionary(AssignmentStore.EntryOf);
            change.Added.ForEach(entry => stored[AssignmentStore.EntryOf(entry)] = entry);
            change.Removed.ForEach(entry => stored.Remove(AssignmentStore.EntryOf(entry)));
            change.Added.ForEach(entry => Moves[entry.Key] = Moves.GetValueOrDefault(entry.Key) + 1);
            Plan = [.. stored.Values];
            return change;
        }
    }
}
