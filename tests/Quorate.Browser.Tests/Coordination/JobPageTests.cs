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

    private sealed class Failing : IQuorateJob
    {
        public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) => throw new IOException("<b>no paper</b>");
    }
}
