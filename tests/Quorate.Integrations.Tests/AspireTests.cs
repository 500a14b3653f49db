using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Integrations.Tests.Silos;

namespace Quorate.Integrations.Tests;

/// <summary>Runs AppHosts with Aspire's real orchestrator.</summary>
[Trait("Platform", "Linux")]
public sealed class AspireTests
{
    [Fact, Trait("Tier", "Full")]
    public async Task A_reference_gives_a_project_the_settings_of_its_Orleans_providers()
    {
        using var folder = new TemporaryDirectory();
        var builder = CreateBuilder();
        var quorate = builder.AddQuorate("store");
        var orleans = builder.AddOrleans("shop").WithClustering(quorate).WithGrainStorage("Default", quorate).WithReminders(quorate);
        builder
            .AddExecutable("api", "sh", folder.Path, "-c", "env >started && mv started environment")
            .WithReference(orleans)
            .WithReference(quorate)
            .WaitFor(quorate);
        await using var app = await StartAsync(builder);

        await Wait.UntilAsync(() => File.Exists(folder.PathOf("environment")));
        var settings = File.ReadLines(folder.PathOf("environment"))
            .Select(static line => line.Split('=', 2))
            .Where(static pair => pair.Length == 2)
            .Select(static pair => KeyValuePair.Create(pair[0].Replace("__", ":"), (string?)pair[1]));
        using var silo = await SiloTests.StartSiloAsync(
            settings.Where(static pair => pair.Key.StartsWith("Orleans:") || pair.Key.StartsWith("Connection"))
        );

        var grain = silo.Services.GetRequiredService<IGrainFactory>().GetGrain<ITallyGrain>(0);
        Assert.Equal(1, await grain.Add());
        await grain.StartReminder();
        await silo.StopAsync();
        var link = (await app.ResourceNotifications.WaitForResourceHealthyAsync("store")).Snapshot.Urls.Single(static url =>
            url.DisplayProperties.DisplayName == "Console"
        );
        using var browser = new HttpClient { DefaultRequestHeaders = { { "Accept", "text/html" } } };
        Assert.Contains("<title>Quorate</title>", await browser.GetStringAsync(link.Url));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_cluster_of_three_keeps_its_data_on_disk_and_tolerates_a_stopped_member()
    {
        using var data = new TemporaryDirectory();
        for (int run = 1; run <= 2; run++)
        {
            var builder = CreateBuilder();
            var quorate = builder.AddQuorate("quorate", members: 3).WithDataDirectory(data.Path);
            await using var app = await StartAsync(builder);
            foreach (string member in (string[])["quorate", "quorate-2", "quorate-3"])
                await app.ResourceNotifications.WaitForResourceHealthyAsync(member).WaitAsync(Wait.Timeout);
            await using var client = QuorateClient.Create((await quorate.Resource.ConnectionStringExpression.GetValueAsync(default))!);

            Assert.True((await app.ResourceCommands.ExecuteCommandAsync(quorate.Resource, KnownResourceCommands.StopCommand)).Success);

            Assert.Equal(run, await client.GetCounter("runs").IncrementAsync());
            await app.StopAsync();
        }
    }

    [Theory, InlineData(0), InlineData(10)]
    public void The_number_of_members_is_limited(int members) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => CreateBuilder().AddQuorate("quorate", members));

    private static IDistributedApplicationBuilder CreateBuilder()
    {
        var options = new DistributedApplicationOptions { AssemblyName = typeof(AspireTests).Assembly.FullName, DisableDashboard = true };
        var builder = DistributedApplication.CreateBuilder(options);
        builder.Configuration["DcpPublisher:DashboardPath"] = "none";
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] = "true";
        builder.Services.AddLogging(static logging => logging.ClearProviders());
        return builder;
    }

    private static async Task<DistributedApplication> StartAsync(IDistributedApplicationBuilder builder)
    {
        var app = builder.Build();
        await app.StartAsync().WaitAsync(Wait.Timeout);
        return app;
    }
}
