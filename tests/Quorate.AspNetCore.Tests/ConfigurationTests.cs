using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quorate.AspNetCore.Tests;

public class ConfigurationTests : IAsyncLifetime
{
    private readonly Instances _instances = new();

    public Task InitializeAsync() => _instances.InitializeAsync();

    public Task DisposeAsync() => _instances.DisposeAsync();

    private sealed record Billing(decimal Rate, string[] Countries);

    private sealed class BillingOptions
    {
        public decimal Rate { get; set; }
        public List<string> Countries { get; set; } = [];
        public bool IsOn { get; set; }
    }

    [Fact]
    public async Task Entries_are_settings_whatever_their_values_are()
    {
        await _instances.Member.GetMap<string, string>("settings").SetAsync("Billing:Name", "tax");
        await _instances.Member.GetMap<string, bool>("settings").SetAsync("billing:ison", true);
        await _instances.Member.GetMap<string, Billing>("settings").SetAsync("Billing", new(0.19m, ["de", "fr"]));
        await _instances.Member.GetMap<string, byte[]>("settings").SetAsync("Raw", "no JSON"u8.ToArray());
        var builder = _instances.Begin();
        builder.Configuration.AddQuorate();
        builder.Services.Configure<BillingOptions>(builder.Configuration.GetSection("Billing"));
        var app = await _instances.StartAsync(builder);
        var options = app.Services.GetRequiredService<IOptions<BillingOptions>>().Value;
        Assert.Equal((0.19m, true, 2, "fr"), (options.Rate, options.IsOn, options.Countries.Count, options.Countries[1]));
        Assert.Equal(("tax", "no JSON"), (app.Configuration["billing:name"], app.Configuration["raw"]));
    }

    [Fact]
    public async Task Settings_are_reloaded_when_they_change()
    {
        var map = _instances.Member.GetMap<string, string>("prices");
        await map.SetAsync("Rate", "1");
        var builder = _instances.Begin();
        builder.Configuration.AddQuorate("prices");
        var app = await _instances.StartAsync(builder);
        Assert.Equal("1", app.Configuration["Rate"]);

        var reloaded = NextReload(app.Configuration);
        await map.SetAsync("Rate", "2");
        await reloaded;
        Assert.Equal("2", app.Configuration["Rate"]);

        reloaded = NextReload(app.Configuration);
        await map.RemoveAsync("Rate");
        await reloaded;
        Assert.Null(app.Configuration["Rate"]);
    }

    [Fact]
    public async Task A_change_listener_that_throws_does_not_stop_the_reloads()
    {
        var map = _instances.Member.GetMap<string, string>("settings");
        await map.SetAsync("Rate", "1");
        var builder = _instances.Begin();
        builder.Configuration.AddQuorate();
        IConfiguration configuration = builder.Configuration;
        var failed = new TaskCompletionSource();
        configuration
            .GetReloadToken()
            .RegisterChangeCallback(
                _ =>
                {
                    failed.SetResult();
                    throw new InvalidOperationException("a listener's own fault");
                },
                null
            );
        await map.SetAsync("Rate", "2");
        await failed.Task;
        await map.SetAsync("Rate", "3");
        await Wait.UntilAsync(() => configuration["Rate"] == "3");
        await builder.Build().DisposeAsync();
    }

    [Fact]
    public async Task Missing_settings_are_reported_in_one_line_unless_they_are_optional()
    {
        var without = new ConfigurationManager();
        var missing = Assert.Throws<QuorateConfigurationException>(() => without.AddQuorate());
        Assert.Contains("\"ConnectionStrings:quorate\" is not set", missing.Message, StringComparison.Ordinal);
        Assert.Empty(without.AddQuorate(optional: true).AsEnumerable());

        var configuration = _instances.Begin().Configuration;
        missing = Assert.Throws<QuorateConfigurationException>(() => configuration.AddQuorate("typo"));
        Assert.Contains("The settings map \"typo\" is empty", missing.Message, StringComparison.Ordinal);

        configuration.AddQuorate("later", optional: true);
        var reloaded = NextReload(configuration);
        await _instances.Member.GetMap<string, int>("later").SetAsync("Answer", 42);
        await reloaded;
        Assert.Equal(42, configuration.GetValue<int>("Answer"));
        configuration.Dispose();
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task The_first_load_waits_for_members_at_most_one_session_timeout()
    {
        await _instances.Member.DisposeAsync();
        using var configuration = new ConfigurationManager();
        configuration["ConnectionStrings:quorate"] = _instances.ConnectionString + ";sessionTimeout=00:00:00.5";
        var missing = Assert.Throws<QuorateUnavailableException>(() => configuration.AddQuorate());
        Assert.Contains("Cannot load the required settings from the map \"settings\"", missing.Message, StringComparison.Ordinal);
        Assert.Matches("No member answered for 0.5 s.*; tried 127.0.0.1:", missing.Message);
        configuration.AddQuorate(optional: true);
        Assert.Null(configuration["Rate"]);
        var services = new ServiceCollection().AddLogging().AddSingleton<IConfiguration>(configuration);
        await using var provider = services.AddHealthChecks().AddQuorateSettings().Services.BuildServiceProvider();
        var report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal("the settings in the Quorate map \"settings\" have not been loaded", report.Entries["quorate-settings"].Description);
    }

    [Fact]
    public async Task Errors_of_the_source_appear_in_the_log_of_a_host_that_has_a_client()
    {
        var builder = _instances.Begin();
        using var log = new MessageLog();
        builder.Logging.AddProvider(log);
        builder.Configuration.AddQuorate("logged", optional: true);
        builder.Services.AddQuorateClient();
        using var host = builder.Build();
        await host.StartAsync();

        await _instances.Member.GetMap<string, byte[]>("logged").SetAsync("Broken", "\"\\ud800\""u8.ToArray());

        await Wait.UntilAsync(() => log.Messages.Any(static line => line.Contains("\"Broken\"", StringComparison.Ordinal)));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_source_without_services_reverts_a_change_that_monitored_options_refuse()
    {
        var map = _instances.Member.GetMap<string, string>("settings");
        await map.SetAsync("Billing:Rate", "0.19");
        using var log = new MessageLog();
        using var logging = LoggerFactory.Create(b => b.AddProvider(log));
        var builder = _instances.Begin();
        builder.Configuration.AddQuorate(configure: o => o.LoggerFactory = logging);
        builder.Services.AddOptions<BillingOptions>().BindConfiguration("Billing");
        await using var app = builder.Build();
        var billing = app.Services.GetRequiredService<IOptionsMonitor<BillingOptions>>();

        await map.SetAsync("Billing:Rate", "0,2x");

        await Wait.UntilAsync(() => log.Messages.Any(static line => line.Contains("Billing:Rate", StringComparison.Ordinal)));
        Assert.Equal(0.19m, billing.CurrentValue.Rate);
        await map.SetAsync("Billing:Rate", "0.07");
        await Wait.UntilAsync(() => billing.CurrentValue.Rate == 0.07m);
    }

    [Fact]
    public async Task A_host_waits_for_valid_settings_and_then_rejects_a_change_that_its_history_can_undo()
    {
        var map = _instances.Member.GetMap<string, string>("settings");
        await map.SetAsync("Billing:Rate", "0,2x");
        var builder = _instances.Begin();
        using var log = new MessageLog();
        builder.Logging.AddProvider(log);
        builder.Configuration.AddQuorate();
        builder.Services.AddQuorateClient(static o => o.SettingsHistory = new());
        builder.Services.AddOptions<BillingOptions>().BindConfiguration("Billing").ValidateOnStart();
        Task LoggedAsync(string text) => Wait.UntilAsync(() => log.Messages.Any(line => line.Contains(text, StringComparison.Ordinal)));

        var starting = Task.Run(() => _instances.StartAsync(builder));
        await LoggedAsync("The application starts when its settings are valid");
        await map.SetAsync("Billing:Rate", "0.19");
        var billing = (await starting).Services.GetRequiredService<IOptionsMonitor<BillingOptions>>();
        await Wait.UntilAsync(async () => await map.History.GetStatusAsync() is not null);
        await map.SetAsync("Billing:Rate", "0,3x");
        await LoggedAsync("The last valid settings stay in use");

        Assert.Equal(0.19m, billing.CurrentValue.Rate);
        await map.History.UndoAsync("Billing:Rate");
        await map.SetAsync("Billing:IsOn", "true");
        await Wait.UntilAsync(() => billing.CurrentValue.IsOn);
    }

    private static Task NextReload(IConfiguration configuration)
    {
        var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        configuration.GetReloadToken().RegisterChangeCallback(_ => reloaded.TrySetResult(), null);
        return reloaded.Task;
    }

    private sealed class MessageLog : ILoggerProvider, ILogger
    {
        public System.Collections.Concurrent.ConcurrentQueue<string> Messages { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Messages.Enqueue(formatter(state, exception));

        public void Dispose() { }
    }
}
