using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Shell;

namespace Quorate.Tests.Hosting;

/// <summary>Tests the validation of a settings map by the application's options (docs/build/aspnetcore.md).</summary>
[Trait("Tier", "Slow")]
public sealed class SettingsValidationTests : HostTestBase
{
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";

    [Theory, InlineData("", "0,2x"), InlineData("", "1999"), InlineData("", null), InlineData("europe", "1999")]
    public async Task An_invalid_change_is_reported_and_never_visible(string name, string? value)
    {
        var seenByOthers = new List<string?>();
        var host = await StartAsync(
            Build(b =>
            {
                b.AddQuorate(InMemory, "settings");
                Bind(b, name)
                    .Validate(_ =>
                    {
                        var reader = new Thread(() => seenByOthers.Add(b.Configuration["Billing:Rate"]));
                        reader.Start();
                        reader.Join();
                        return true;
                    });
            })
        );
        var billing = host.Services.GetRequiredService<IOptionsMonitor<Billing>>();
        await SetAsync(host, "Billing:Rate", "0.19");

        await (value is null ? (Task)MapOf(host).RemoveAsync("Billing:Rate") : MapOf(host).SetAsync("Billing:Rate", value));
        await MapOf(host).SetAsync("Billing:Account", "later");

        await WaitForLogAsync(LogLevel.Error, "`quorate map undo settings Billing:Rate`");
        await Wait.UntilAsync(async () => await HealthOfAsync(host, "quorate-settings") == HealthStatus.Degraded);
        Assert.Equal((0.19m, ""), (billing.Get(name).Rate, billing.Get(name).Account));
        var status = await host.Services.GetRequiredService<QuorateMember>().StatusAsync();
        Assert.Contains("rejected a change", Assert.Single(status.MembershipWarnings));
        await SetAsync(host, "Billing:Rate", "0.07");
        await Wait.UntilAsync(async () => await HealthOfAsync(host, "quorate-settings") == HealthStatus.Healthy);
        Assert.Equal((0.07m, "later"), (billing.Get(name).Rate, billing.Get(name).Account));
        Assert.DoesNotContain(value, seenByOthers.SkipWhile(static seen => seen is null));
        Assert.DoesNotContain(Log.Messages(), static line => line.Contains("0,2x") || line.Contains("settings KEY"));
    }

    [Fact]
    public async Task Options_with_an_asynchronous_validator_start_with_a_valid_value_and_reject_an_invalid_one()
    {
        await StoreAsync("0.19");
        var host = await StartAsync(
                Build(b =>
                {
                    b.AddQuorate(OnDisk, "settings");
                    Bind(b).Validate(static (o, _) => Task.FromResult(o.Rate < 0.5m), "too high").ValidateOnStart();
                })
            )
            .WaitAsync(Wait.Timeout);

        await MapOf(host).SetAsync("Billing:Rate", "0.75");

        await WaitForLogAsync(LogLevel.Error, "too high");
        Assert.Equal(0.19m, host.Services.GetRequiredService<IOptions<Billing>>().Value.Rate);
    }

    [Fact]
    public async Task A_value_that_expands_too_far_is_rejected_while_the_application_runs_and_when_it_starts()
    {
        var running = await StartAsync(Build(b => b.AddQuorate(OnDisk, "settings")));
        await SetAsync(running, "Billing:Rate", "0.19");
        await using var client = QuorateClient.Create(_address);
        var wide = client.GetMap<string, Dictionary<string, int[]>>("settings");

        await wide.SetAsync("Wide", new() { [new string('n', 40_000)] = new int[20_000] });
        await MapOf(running).SetAsync("Billing:Rate", "0.07");

        await WaitForLogAsync(LogLevel.Error, "`quorate map undo settings Wide`");
        Assert.Equal("0.19", running.Services.GetRequiredService<IConfiguration>()["Billing:Rate"]);
        await running.StopAsync();
        var restarted = Build(b => b.AddQuorate(OnDisk, "settings"));
        var starting = StartAsync(restarted);
        await await Task.WhenAny(starting, WaitForLogAsync(LogLevel.Warning, "starts when its settings are valid"));
        Assert.False(starting.IsCompleted);
        Assert.Equal("0.07", restarted.Services.GetRequiredService<IConfiguration>()["Billing:Rate"]);
        await wide.RemoveAsync("Wide");
        await starting;
    }

    [Theory, InlineData("0,2x"), InlineData("1999"), InlineData(null)]
    public async Task The_member_runs_while_the_application_waits_for_valid_settings(string? value)
    {
        await StoreAsync(value);
        var host = Build(b =>
        {
            b.AddQuorate(OnDisk, "settings");
            b.Services.AddOptions<Invoice>()
                .Configure<IOptions<Billing>>(static (o, from) => o.Rate = from.Value.Rate)
                .Validate(static _ => true);
            Bind(b).ValidateOnStart();
            b.Configuration.Sources.Insert(0, Defaults(value is null ? "0" : "0.5"));
        });
        var starting = StartAsync(host);
        await await Task.WhenAny(starting, WaitForLogAsync(LogLevel.Error, "quorate map undo"));
        Assert.False(starting.IsCompleted);

        await using var client = QuorateClient.Create(_address);
        await client.GetMap<string, string>("settings").SetAsync("Billing:Rate", "0.19");

        await starting;
        Assert.Equal(0.19m, host.Services.GetRequiredService<IOptions<Invoice>>().Value.Rate);
    }

    [Fact]
    public async Task The_wait_for_valid_settings_ends_when_the_application_is_stopped()
    {
        await StoreAsync("0,2x");
        var host = Build(b => Bind(b.AddQuorate(OnDisk, "settings")));
        var starting = StartAsync(host);
        await WaitForLogAsync(LogLevel.Warning, "The application starts when its settings are valid");

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    [Theory, InlineData("0,2x"), InlineData("1999")]
    public async Task An_application_that_does_not_wait_is_unhealthy_with_invalid_settings(string value)
    {
        await StoreAsync(value);
        var host = await StartAsync(Build(b => Bind(b.AddQuorate(OnDisk, "settings", waitForSettings: false))));
        await WaitForLogAsync(LogLevel.Error, "Billing:Rate");

        Assert.Equal(HealthStatus.Unhealthy, await HealthOfAsync(host, "quorate-settings"));
        Assert.Null(host.Services.GetRequiredService<IConfiguration>()["Billing:Rate"]);
    }

    [Fact]
    public Task A_failure_that_the_map_did_not_cause_fails_the_start() =>
        Assert.ThrowsAsync<OptionsValidationException>(() =>
            StartAsync(Build(b => Bind(b.AddQuorate(InMemory, "settings")).ValidateOnStart()))
        );

    [Fact, Trait("Tier", "Full")]
    public async Task A_member_with_stored_data_delays_such_a_failure_only_for_a_limited_time()
    {
        var host = Build(b => Bind(b.AddQuorate(OnDisk, "settings")).ValidateOnStart());

        await Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync(host));

        await WaitForLogAsync(LogLevel.Error, "The start fails in 30 s");
    }

    [Fact]
    public async Task A_rejected_change_applies_when_another_source_makes_it_valid()
    {
        var host = await StartAsync(
            Build(b => Bind(b.AddQuorate(InMemory, "settings")).Validate(static o => o.Rate < 0.5m || o.Account != ""))
        );
        var configuration = (ConfigurationManager)host.Services.GetRequiredService<IConfiguration>();
        await MapOf(host).SetAsync("Billing:Rate", "0.6");
        await WaitForLogAsync(LogLevel.Error, "are rejected");

        configuration.AddInMemoryCollection([new("Billing:Account", "luxury")]);

        await Wait.UntilAsync(() => configuration["Billing:Rate"] == "0.6");
    }

    [Fact]
    public async Task A_validator_sees_the_proposed_values_of_other_options()
    {
        var host = await StartAsync(
            Build(b =>
            {
                b.Configuration.AddInMemoryCollection([new("Billing:Rate", "0.19"), new("Limit:Rate", "0.5")]);
                b.Services.AddOptions<Invoice>().BindConfiguration("Limit");
                Bind(b.AddQuorate(InMemory, "settings"))
                    .Validate<IOptionsMonitor<Invoice>>(static (o, limit) => o.Rate <= limit.CurrentValue.Rate);
            })
        );
        var billing = host.Services.GetRequiredService<IOptionsMonitor<Billing>>();

        await MapOf(host).SetAsync("Limit:Rate", "0.1");

        await WaitForLogAsync(LogLevel.Error, "`quorate map undo settings Limit:Rate`");
        Assert.Equal(0.19m, billing.CurrentValue.Rate);
        foreach (string rate in (string[])["0.7", "0.8"]) // the monitors are notified in alternating order
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var listener = billing.OnChange(_ => changed.TrySetResult());
            await MapOf(host).SetAsync("Billing:Rate", rate);
            await SetAsync(host, "Limit:Rate", rate);
            await changed.Task.WaitAsync(Wait.Timeout);
        }
        Assert.Equal(0.8m, billing.CurrentValue.Rate);
    }

    [Fact]
    public async Task The_member_outlasts_a_start_that_fails_on_a_value_outside_the_options()
    {
        await StoreAsync("0,2x");
        var host = Build(b =>
            b.AddQuorate(OnDisk, "settings")
                .Services.AddSingleton<IHostedService>(_ => throw new FormatException(b.Configuration["Billing:Rate"]))
        );
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        var running = Task.Run(() => host.RunAsync());
        await await Task.WhenAny(running, WaitForLogAsync(LogLevel.Error, "quorate map undo"));

        await using (var client = QuorateClient.Create(_address))
            Assert.True(await client.GetMap<string, string>("settings").RemoveAsync("Billing:Rate"));

        lifetime.StopApplication();
        await Assert.ThrowsAsync<FormatException>(() => running);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_wait_continues_if_the_default_is_invalid_for_the_same_reason()
    {
        await StoreAsync("1999");
        var host = Build(b =>
        {
            Bind(b.AddQuorate(OnDisk, "settings"));
            b.Services.Configure<HostOptions>(static o => o.StartupTimeout = TimeSpan.FromSeconds(35));
        });

        await Assert.ThrowsAsync<OperationCanceledException>(() => StartAsync(host));

        Assert.Contains("Billing:Rate", Assert.Single(Log.Messages(), static line => line.Contains("StartupTimeout")));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_member_outlasts_a_background_service_that_fails_on_a_value(bool cancelsStart)
    {
        await StoreAsync("0,2x");
        var host = Build(b =>
            b.AddQuorate(OnDisk, "settings")
                .Services.AddHostedService(_ => new RateReader(b.Configuration))
                .AddHostedService(_ => new Server(cancelsStart))
        );
        var member = host.Services.GetRequiredService<QuorateMember>();
        var running = Task.Run(() => host.RunAsync());
        Assert.NotSame(running, await Task.WhenAny(running, WaitForLogAsync(LogLevel.Error, "quorate map undo")));

        await using (var client = QuorateClient.Create(_address))
            Assert.True(await client.GetMap<string, string>("settings").RemoveAsync("Billing:Rate"));

        await member.StopAsync();
        await Wait.UntilAsync(() => running.IsCompleted);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_stop_is_not_delayed_by_a_failure_that_did_not_cause_it(bool isIgnored)
    {
        await StoreAsync("0.19");
        using var worker = new FailingWorker();
        var host = Build(b =>
        {
            b.AddQuorate(OnDisk, "settings").Services.AddHostedService(_ => worker);
            if (isIgnored)
                b.Services.Configure<HostOptions>(static o =>
                    o.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore
                );
        });
        await StartAsync(host);
        if (isIgnored)
            worker.Fail();

        var thrown = await Record.ExceptionAsync(() => host.StopAsync());

        Assert.True(thrown is null || (!isIgnored && thrown is IOException), $"{thrown}"); // the host rethrows a failure that it has seen
        Assert.DoesNotContain(Log.Messages(), static line => line.Contains("The member runs for another"));
    }

    [Fact]
    public async Task A_canceled_start_is_not_delayed()
    {
        await StoreAsync("0.19");
        using var cancellation = new CancellationTokenSource();
        var host = Build(b =>
            b.AddQuorate(OnDisk, "settings")
                .Services.AddHostedService(_ =>
                {
                    cancellation.Cancel();
                    return new Server(isSlow: true);
                })
        );

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Run(() => host.RunAsync(cancellation.Token)));

        Assert.DoesNotContain(Log.Messages(), static line => line.Contains("The member runs for another"));
    }

    [Fact]
    public async Task A_start_without_a_required_key_warns_once()
    {
        var host = await StartAsync(Build(b => Bind(b.AddQuorate(InMemory, "settings"))));

        await SetAsync(host, "Unrelated", "1");
        await host.StopAsync();

        Assert.Contains("no fraction", Assert.Single(Log.Messages(), static line => line.Contains("The options Billing are invalid")));
    }

    [Fact]
    public async Task A_running_instance_rejects_what_would_delay_its_next_start()
    {
        var host = await StartAsync(Build(b => Bind(b.AddQuorate(InMemory, "settings"))));
        var configuration = host.Services.GetRequiredService<IConfiguration>();
        await SetAsync(host, "Unrelated", "1");

        await MapOf(host).SetAsync("Billing:Rate", "1999");

        await Wait.UntilAsync(async () =>
            configuration["Billing:Rate"] is not null || await HealthOfAsync(host, "quorate-settings") == HealthStatus.Degraded
        );
        Assert.Null(configuration["Billing:Rate"]);
    }

    [Theory]
    [InlineData("billing:rate", "0.5", "\"billing:rate\" wins")]
    [InlineData("Billing", """{"Rate":0.3}""", "\"Billing:Rate\" wins")]
    public async Task A_key_without_effect_is_reported_once_with_the_winner(string key, string json, string winner)
    {
        var host = await StartAsync(Build(b => b.AddQuorate(InMemory, "settings")));
        await SetAsync(host, "Billing:Rate", "0.19");

        await host
            .Services.GetRequiredService<QuorateClient>()
            .GetMap<string, byte[]>("settings")
            .SetAsync(key, System.Text.Encoding.UTF8.GetBytes(json));

        string warning = await WaitForLogAsync(LogLevel.Warning, winner);
        Assert.All([key, "Billing:Rate"], named => Assert.Contains($"\"{named}\"", warning));
        await SetAsync(host, "Other", "1");
        await host.StopAsync();
        Assert.Single(Log.Messages(), warning);
    }

    private static Microsoft.Extensions.Configuration.Memory.MemoryConfigurationSource Defaults(string rate) =>
        new() { InitialData = [new("Billing:Rate", rate)] };

    private static OptionsBuilder<Billing> Bind(IHostApplicationBuilder builder, string name = "") =>
        builder.Services.AddOptions<Billing>(name).BindConfiguration("Billing").Validate(static o => o.Rate is > 0 and < 1, "no fraction");

    private static QuorateMap<string, string> MapOf(IHost host) =>
        host.Services.GetRequiredService<QuorateClient>().GetMap<string, string>("settings");

    private static async Task SetAsync(IHost host, string key, string value)
    {
        await MapOf(host).SetAsync(key, value);
        await Wait.UntilAsync(() => host.Services.GetRequiredService<IConfiguration>()[key] == value);
    }

    private void OnDisk(QuorateOptions o) => (o.Data, o.Listen, o.SegmentBytes) = (Data.Path, _address, ClusterOptions.SmallSegmentBytes);

    private async Task StoreAsync(string? rate)
    {
        if (rate is null)
            return;
        var host = await StartAsync(Build(b => b.AddQuorate(OnDisk)));
        await MapOf(host).SetAsync("Billing:Rate", rate);
        await host.StopAsync();
    }

    private sealed class RateReader(IConfiguration configuration) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            Task.FromResult(configuration.GetValue<decimal>("Billing:Rate"));
    }

    private sealed class FailingWorker : BackgroundService
    {
        private readonly TaskCompletionSource _work = new();

        public override Task ExecuteTask => _work.Task;

        public void Fail() => _work.TrySetException(new IOException("The connection was closed."));

        public override Task StopAsync(CancellationToken cancellationToken)
        {
            Fail();
            return Task.CompletedTask;
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => _work.Task;
    }

    private sealed class Server(bool isSlow) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.Delay(isSlow ? Timeout.Infinite : 0, cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Billing
    {
        public decimal Rate { get; set; }
        public string Account { get; set; } = "";
    }

    private sealed class Invoice
    {
        public decimal Rate { get; set; }
    }
}
