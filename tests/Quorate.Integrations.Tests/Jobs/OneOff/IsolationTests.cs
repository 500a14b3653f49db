using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

/// <summary>Interrupts attempts by ending the session of their instance, which the cluster cannot tell from a crash.</summary>
[Trait("Tier", "Slow")]
public sealed class IsolationTests : LetterHost
{
    private readonly TaskCompletionSource _end = new();
    private IHost _host = null!;

    [Theory, InlineData(1), InlineData(2)]
    public async Task After_one_crash_no_job_waits_for_another(int maxAttempts)
    {
        await StartWithAsync(maxAttempts, Ada, Bob);

        await CrashAsync();
        await Jobs.EnqueueAsync(new Letter("later"));

        await Wait.UntilAsync(() => Sent.Length == 5);
        await EndAsync();
    }

    [Fact]
    public async Task After_two_crashes_the_interrupted_jobs_take_turns_and_no_other_job_waits()
    {
        await StartWithAsync(5, Ada, Bob);
        await CrashAsync();
        await Wait.UntilAsync(() => Sent.Length == 4);

        await CrashAsync();
        await WaitUntilTakenAsync(2);
        await Wait.UntilAsync(() => Sent.Length >= 5);
        await Jobs.EnqueueAsync(new Letter("later"));

        await Wait.UntilAsync(() => Sent.Contains("later"));
        Assert.Equal(6, Sent.Length);
        await EndAsync();
    }

    [Theory, InlineData(1), InlineData(5)]
    public async Task After_two_crashes_all_long_jobs_resume(int maxAttempts)
    {
        await StartWithAsync(maxAttempts, Ada, Bob, new("eve"));
        await CrashAsync();
        await Wait.UntilAsync(() => Sent.Length == 6);

        await CrashAndResumeAsync(3);

        await EndAsync();
    }

    [Fact]
    public async Task A_job_that_crashes_its_process_does_not_take_a_long_job_with_it()
    {
        await StartWithAsync(1, Ada, Bob);
        await CrashAsync();
        await Wait.UntilAsync(() => Sent.Length == 4);
        for (int attempt = 3; attempt <= 7; attempt++)
            await CrashAndResumeAsync(2);
        var (survivor, culprit) = (Sent[^2], Sent[^1]);

        await CrashAsync();

        await Wait.UntilAsync(() => Sent.Length == 15);
        Assert.Equal(survivor, Sent[^1]);
        _end.SetResult();
        await Wait.UntilAsync(async () => await Jobs.GetStatusAsync(survivor) is null);
        Assert.Equal(QuorateJobState.DeadLetter, (await Jobs.GetStatusAsync(culprit))!.State);
    }

    [Fact]
    public async Task A_last_attempt_holds_back_others_for_a_time_that_doubles_until_the_job_is_a_dead_letter()
    {
        await StartWithAsync(1, Ada);
        await CrashAsync();
        await Wait.UntilAsync(() => Sent.Length == 2);

        foreach (int seconds in new[] { 30, 60, 120, 240, 480 })
        {
            int before = Sent.Length;
            await CrashAsync();
            await Wait.UntilAsync(() => Sent.Length == before + 1);
            string quick = await Jobs.EnqueueAsync(new Letter("quick"));
            Clock.Advance(TimeSpan.FromSeconds(seconds - 1));
            await WaitUntilTakenAsync(2);
            Assert.Equal(QuorateJobState.Queued, (await Jobs.GetStatusAsync(quick))!.State);
            Clock.Advance(TimeSpan.FromSeconds(1));
            await Wait.UntilAsync(async () => await Jobs.GetStatusAsync(quick) is null && await Queue.CountAsync() == 1);
        }
        await CrashAsync();

        await Wait.UntilAsync(async () => await Jobs.GetStatusAsync("ada") is { State: QuorateJobState.DeadLetter, Attempts: 7 });
        Assert.True(Log.Contains("holds back the other jobs"));
    }

    [Fact]
    public async Task A_last_attempt_that_cannot_be_alone_in_time_runs_beside_the_others_and_is_not_blamed()
    {
        await StartWithAsync(1, Ada);
        await CrashAsync();
        await Wait.UntilAsync(() => Sent.Length == 2);
        await Jobs.PauseAsync("Letter");
        await CrashAsync();
        await Wait.UntilAsync(() => Jobs.TriggerAsync("Report"));
        await Wait.UntilAsync(() => Runs.Length == 1);
        await Jobs.ResumeAsync("Letter");
        await Wait.UntilAsync(() => Log.Contains("holds back the other jobs"));

        Clock.Advance(TimeSpan.FromSeconds(30));

        await Wait.UntilAsync(() => Sent.Length == 3);
        await CrashAsync();
        await EndAsync();
        Assert.Equal(4, Sent.Length);
    }

    private async Task StartWithAsync(int maxAttempts, params Letter[] letters)
    {
        Work = (_, token) => Sent[^1] == "quick" ? Task.CompletedTask : _end.Task.WaitAsync(token);
        _host = await StartAsync(
            "@never",
            static o => o.RetryDelay = TimeSpan.Zero,
            build: b => AddSender(b.Services, o => (o.MaxAttempts, o.RetryDelay) = (maxAttempts, TimeSpan.Zero))
        );
        await Task.WhenAll(letters.Select(letter => Jobs.TryEnqueueAsync(letter.To, letter)));
        await Wait.UntilAsync(() => Sent.Length == letters.Length);
    }

    private Task CrashAsync() => QuorateInMemory.ExpireSessionAsync(_host.Services.GetRequiredService<QuorateClient>());

    private async Task CrashAndResumeAsync(int count)
    {
        int before = Sent.Length;
        await CrashAsync();
        await Wait.UntilAsync(() => Sent.Length > before);
        await WaitUntilTakenAsync(count);
        await Wait.UntilAsync(() =>
        {
            Clock.Advance(TimeSpan.FromSeconds(15));
            return Sent.Length == before + count;
        });
    }

    private Task WaitUntilTakenAsync(int count) =>
        Wait.UntilAsync(async () => await Queue.ReadAllAsync().CountAsync(static item => item.State == WorkItemState.Taken) == count);

    private Task EndAsync()
    {
        _end.SetResult();
        return Wait.UntilAsync(async () => (await Jobs.ListAsync()).All(static job => job is { Pending: 0, DeadLetters: 0 }));
    }
}
