using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Quorate.Browser.Tests.Coordination.CoordinationCluster;

namespace Quorate.Browser.Tests.Coordination;

[Collection(nameof(CoordinationCluster))]
public sealed class JobPageTests(CoordinationCluster cluster)
{
    [Fact]
    public async Task A_job_is_run_and_paused_and_its_error_leads_to_its_dead_letter()
    {
        await using var client = cluster.Connect("reports");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(client).AddQuorateJob<Failing>("0 3 1 1 *", static o => (o.Name, o.MaxAttempts) = (Hostile, 1));
        using var host = builder.Build();
        await host.StartAsync();
        await using var tab = await cluster.OpenAsync("jobs");
        await Expect(tab.Main).ToContainTextAsync("-01-01 03:00:00 UTC");

        await tab.Button("Run now: " + Hostile).ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("System.IO.IOException: <b>no paper</b>");
        await tab.Button("Pause: " + Hostile).ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Paused");
        await tab.CheckAppearanceAsync("jobs");
        await tab.Button("Resume: " + Hostile).ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("-01-01 03:00:00 UTC");
        await tab.Link("1 dead letter").ClickAsync();
        await Expect(tab.Button("Retry all")).ToBeEnabledAsync();

        await host.StopAsync();
        Assert.True(await new QuorateJobs(client).RemoveAsync(Hostile));
    }

    [Fact]
    public async Task One_off_jobs_without_a_handler_are_shown_with_their_arguments_and_canceled_by_id()
    {
        await using var client = cluster.Connect("reminders");
        var jobs = new QuorateJobs(client).InScope("shop");
        Assert.True(await jobs.TryEnqueueAsync(Hostile, new Reminder("ada"), new DateTimeOffset(2100, 5, 1, 9, 0, 0, TimeSpan.Zero)));
        string other = await jobs.EnqueueAsync(new Reminder("bob@example.org"));
        await using var tab = await cluster.OpenAsync("jobs");
        await Expect(tab.Row("One-off")).ToContainTextAsync("2100-05-01 09:00:00 UTC");
        await Expect(tab.Row("One-off")).ToContainTextAsync("1 of them delayed");
        await tab.CheckAppearanceAsync("one-off-jobs");

        await tab.Button("Cancel a job: Reminder in shop").ClickAsync();
        await tab.Field("Job id").FillAsync("unknown");
        await tab.ChooseAsync("Discard the job");
        await Expect(tab.Dialog).ToContainTextAsync("does not exist in this scope");
        await tab.Field("Job id").FillAsync(Hostile);
        await tab.ChooseAsync("Discard the job");
        await tab.Link("1 pending").ClickAsync();

        await Expect(tab.Row(other)).ToContainTextAsync("bob@example.org");
        Assert.True(await jobs.RemoveAsync("Reminder"));
    }

    [Fact]
    public async Task A_one_off_job_is_found_by_its_id_and_stopped()
    {
        await using var client = cluster.Connect("reminders");
        var jobs = new QuorateJobs(client).InScope("shop");
        Assert.True(await jobs.TryEnqueueAsync(Hostile, new Reminder("ada")));
        await using var tab = await cluster.OpenAsync("jobs");

        await tab.Button("Find a job: Reminder in shop").ClickAsync();
        await tab.Field("Job id").FillAsync(Hostile);
        await tab.Button("Show its status").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("Reminder is queued, with 0 attempts");
        await tab.ChooseAsync("Stop and discard the job");

        await Expect(tab.Link("0 pending")).ToBeVisibleAsync();
        Assert.True(await jobs.RemoveAsync("Reminder"));
    }

    [QuorateJobName("Reminder")]
    private sealed record Reminder(string To) : IQuorateJobArguments;

    private sealed class Failing : IQuorateJob
    {
        public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) => throw new IOException("<b>no paper</b>");
    }
}
