using Quorate.Integrations.Tests.Jobs.OneOff;

namespace Quorate.Integrations.Tests.Jobs;

/// <summary>Freezes and kills the processes of workers.</summary>
[Trait("Platform", "Linux"), Trait("Tier", "Slow")]
public sealed class CrashTests : IAsyncLifetime
{
    private readonly List<TestApplication> _workers = [];
    private ProcessCluster _cluster = null!;
    private QuorateClient _client = null!;

    private QuorateJobs Jobs => new(_client);

    public async Task InitializeAsync()
    {
        _cluster = await ProcessCluster.StartAsync(
            1,
            new ClusterOptions { Settings = ["maxSessionTimeout=4000"], ElectionTimeoutMs = 500 }
        );
        _client = QuorateClient.Create(_cluster.Servers);
    }

    public async Task DisposeAsync()
    {
        foreach (var worker in _workers)
        {
            worker.Process.Kill();
            worker.Dispose();
        }
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_jobs_that_a_frozen_worker_was_given_run_elsewhere_in_their_first_attempt()
    {
        var frozen = Start("attempts=1", "letters=0", "job=@never");
        await Wait.UntilAsync(() => Jobs.TriggerAsync("Tick"));
        await Jobs.EnqueueAsync(new Letter("first"));
        await WaitUntilAsync(static job => job is { Pending: 0, DeadLetters: 0 });

        frozen.Process.Signal(ChildProcess.SigStop);
        Assert.True(await Jobs.TriggerAsync("Tick"));
        await EnqueueAsync([.. Enumerable.Range(0, 6).Select(static i => $"{i}")]);
        var other = Start("attempts=1", "letters=0", "job=@never");

        await WaitUntilAsync(static job => job is { Pending: 0, DeadLetters: 0 });
        Assert.All(Enumerable.Range(0, 6), i => Assert.Equal(1, other.Count($"attempt 1 of {i}")));
        Assert.Equal([1, 1], (await Jobs.ListAsync()).Single(static job => !job.IsOneOff).RecentRuns.Select(static run => run.Attempt));
    }

    [Theory, InlineData(1, 3), FullData(4, 4)]
    public async Task A_job_that_kills_its_process_becomes_the_only_dead_letter(int maxAttempts, int kills)
    {
        string[] good = ["a", "b", "c", "d", "e"];
        await EnqueueAsync([.. good, "poison"]);

        await RestartUntilAsync(maxAttempts, static job => job is { Pending: 0, DeadLetters: 1 }, () => good.All(HasFinished));

        Assert.Equal(kills, Count("began poison"));
        Assert.Contains(
            "poison",
            (await _client.GetMap<string, Letter>((await Jobs.ListAsync())[0].ArgumentsMapName!).ReadAllAsync().SingleAsync()).Value.To
        );
        Assert.All(good, to => Assert.InRange(Count($"began {to}"), 1, 3));
    }

    private TestApplication Start(params string[] settings)
    {
        _workers.Add(new([$"ConnectionStrings:quorate={_cluster.Servers}", .. settings]));
        return _workers[^1];
    }

    private Task EnqueueAsync(string[] letters) =>
        _client.TransactAsync(
            (transaction, token) => Task.WhenAll(letters.Select(to => Jobs.EnqueueAsync(transaction, new Letter(to), token)))
        );

    private int Count(string line) => _workers.Sum(worker => worker.Count(line));

    private bool HasFinished(string to) => Count($"finished {to}") > 0;

    private Task WaitUntilAsync(Func<QuorateJobInfo, bool> condition) =>
        Wait.UntilAsync(async () => (await Jobs.ListAsync()).All(condition), "the jobs have ended");

    private Task RestartUntilAsync(int maxAttempts, Func<QuorateJobInfo, bool> condition, Func<bool> isDone) =>
        Wait.UntilAsync(
            async () =>
            {
                if (_workers is [] or [.., { Process.HasExited: true }])
                    Start($"attempts={maxAttempts}", "letters=1000");
                return isDone() && (await Jobs.ListAsync()).All(condition);
            },
            "the jobs have ended"
        );
}
