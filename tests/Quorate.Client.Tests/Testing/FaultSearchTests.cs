using static Quorate.QuorateFaults;

namespace Quorate.Client.Tests.Testing;

[Trait("Tier", "Slow"), Trait("Category", "Exclusive")] // under Wine, its runs time out beside other tests
public class FaultSearchTests
{
    [Fact]
    public async Task A_primitive_with_other_letters_in_its_name_in_each_run_gets_faults()
    {
        string name = "";
        var failure = await FailAsync(TestAsync);
        Assert.Equal(UnknownApplied, failure.Faults);
        await Assert.ThrowsAsync<QuorateFaultException>(() =>
            QuorateInMemory.RunWithFaultsAsync(TestAsync, o => o.Replay = failure.Replay)
        );

        async Task TestAsync(QuorateInMemoryCluster cluster)
        {
            var counter = cluster.Connect().GetCounter(name += "x");
            Assert.Equal(1, await cluster.RetryAsync(() => counter.IncrementAsync()));
        }
    }

    [Fact]
    public async Task A_failure_names_its_fault_and_line_and_can_be_replayed_despite_a_random_name()
    {
        int runs = 0;
        var failure = await Assert.ThrowsAsync<QuorateFaultException>(() => QuorateInMemory.RunWithFaultsAsync(TestAsync));
        Assert.Matches(@"UnknownApplied at call 1, counter.add "".*"" in .*FaultSearchTests.cs:line \d+", failure.Message);
        Assert.Contains($"o.Replay = \"{failure.Replay}\"", failure.Message, StringComparison.Ordinal);

        runs = 0;
        var again = await Assert.ThrowsAsync<QuorateFaultException>(() =>
            QuorateInMemory.RunWithFaultsAsync(TestAsync, o => o.Replay = failure.Replay)
        );
        Assert.Equal((1, failure.Replay), (runs, again.Replay));

        async Task TestAsync(QuorateInMemoryCluster cluster)
        {
            runs++;
            var counter = cluster.Connect().GetCounter($"sold, \"{Guid.NewGuid()}\"");
            Assert.Equal(1, await cluster.RetryAsync(async () => await counter.IncrementAsync()));
        }
    }

    [Fact]
    public async Task A_stale_write_lands_between_the_read_and_the_write_of_the_successor()
    {
        var failure = await Assert.ThrowsAsync<QuorateFaultException>(() => SearchAsync(fencesReads: false));
        Assert.Equal("LostLock@fault_point(save)#1,Pause@fault_point(save)#2", failure.Replay);
        await SearchAsync(fencesReads: true);

        static Task SearchAsync(bool fencesReads) =>
            QuorateInMemory.RunWithFaultsAsync(
                async cluster =>
                {
                    var database = new FencedDatabase(cluster, fencesReads);
                    var guard = cluster.Connect().GetLock("l");
                    Task IncrementAsync() => guard.RunAsync((grant, _) => database.IncrementAsync(grant.Fence.Token));
                    await Task.WhenAll(cluster.RetryAsync(IncrementAsync), cluster.RetryAsync(IncrementAsync));
                    Assert.Equal(database.AcceptedWrites, database.Value);
                },
                static o => (o.Faults, o.Combinations) = (LostLock | Pause, 1)
            );
    }

    [Fact]
    public async Task Each_call_gets_each_fault_and_a_seed_repeats_the_combinations()
    {
        var runs = await RecordAsync(seed: 1);
        Assert.Equal(["", "0+", "0-", "1+", "1-", "2+", "2-"], runs[..7]);
        Assert.Equal(3, runs[7..].Distinct().Count(run => run.Length >= 4));
        Assert.Equal(runs, await RecordAsync(seed: 1));
        Assert.NotEqual(runs, await RecordAsync(seed: 2));

        static async Task<List<string>> RecordAsync(int seed)
        {
            List<string> runs = [];
            var report = await QuorateInMemory.RunWithFaultsAsync(
                async cluster =>
                {
                    var map = cluster.Connect().GetMap<int, int>("m");
                    runs.Add("");
                    for (int key = 0; key < 3; key++)
                        if (await Record.ExceptionAsync(() => map.SetAsync(key, 1)) is QuorateOutcomeUnknownException)
                            runs[^1] += $"{key}{(await map.ContainsKeyAsync(key) ? '+' : '-')}";
                },
                o => (o.Faults, o.Combinations, o.Seed) = (UnknownApplied | UnknownNotApplied, 3, seed)
            );
            Assert.Equal(new(10, UnknownApplied | UnknownNotApplied, 0), report);
            return runs;
        }
    }

    [Fact]
    public async Task An_injected_error_that_skips_the_assertions_is_explained()
    {
        var failure = await FailAsync(cluster => cluster.Connect().GetCounter("c").IncrementAsync());
        Assert.IsType<QuorateOutcomeUnknownException>(failure.InnerException);
        Assert.Contains("cluster.RetryAsync", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task State_that_outlasts_a_run_is_not_blamed_on_a_fault()
    {
        int runs = 0;
        var failure = await FailAsync(async cluster => Assert.Equal(runs++, await cluster.Connect().GetCounter("c").GetAsync()));
        Assert.Equal(None, failure.Faults);
    }

    [Fact]
    public Task A_run_that_hangs_fails() =>
        Assert.ThrowsAsync<TimeoutException>(() =>
            QuorateInMemory.RunWithFaultsAsync(_ => new TaskCompletionSource().Task, o => o.RunTimeout = TimeSpan.FromMilliseconds(1))
        );

    [Theory]
    [InlineData(null, typeof(InvalidOperationException))]
    [InlineData("Pause@map.set(m)#1", typeof(InvalidOperationException))]
    [InlineData("17", typeof(ArgumentException))]
    public Task A_test_without_an_injected_fault_does_not_pass(string? replay, Type expected) =>
        Assert.ThrowsAsync(expected, () =>
            QuorateInMemory.RunWithFaultsAsync(
                cluster => cluster.ConnectWithoutFaults().GetMap<int, int>("m").SetAsync(1, 1),
                o => o.Replay = replay
            )
        );

    private static Task<QuorateFaultException> FailAsync(Func<QuorateInMemoryCluster, Task> test) =>
        Assert.ThrowsAsync<QuorateFaultException>(() => QuorateInMemory.RunWithFaultsAsync(test));

    /// <summary>Refuses a write whose token is lower than one that it has seen.</summary>
    private sealed class FencedDatabase(QuorateInMemoryCluster cluster, bool fencesReads)
    {
        private readonly Lock _gate = new();
        private long _highestToken;

        public int Value { get; private set; }

        public int AcceptedWrites { get; private set; }

        public async Task IncrementAsync(long token)
        {
            int read = Read(token);
            await cluster.FaultPointAsync("save");
            lock (_gate)
                if (token >= _highestToken)
                    (_highestToken, Value, AcceptedWrites) = (token, read + 1, AcceptedWrites + 1);
        }

        private int Read(long token)
        {
            lock (_gate)
            {
                if (fencesReads)
                    _highestToken = Math.Max(_highestToken, token);
                return Value;
            }
        }
    }
}
