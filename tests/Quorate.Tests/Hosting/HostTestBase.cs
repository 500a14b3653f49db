using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Tests.Hosting;

/// <summary>Runs application hosts that share a log.</summary>
public abstract class HostTestBase : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];

    protected FakeLogCollector Log { get; } = new();

    protected TemporaryDirectory Data { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(static host => ((IAsyncDisposable)host).DisposeAsync().AsTask()));
        Data.Dispose();
    }

    protected static void InMemory(QuorateOptions options)
    {
        (options.Storage, options.Listen) = ("memory", "127.0.0.1:0");
        options.AllowRunningAlone();
    }

    protected static async Task<IHost> StartAsync(IHost host)
    {
        await Task.Run(() => host.StartAsync()).WaitAsync(Wait.Timeout);
        return host;
    }

    protected static async Task<HealthStatus?> HealthOfAsync(IHost host, string check)
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return report.Entries.TryGetValue(check, out var entry) ? entry.Status : null;
    }

    protected IHost Build(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Logging.AddProvider(new FakeLoggerProvider(Log));
        configure(builder);
        _hosts.Add(builder.Build());
        return _hosts[^1];
    }

    protected async Task<string> WaitForLogAsync(LogLevel level, string text)
    {
        string? Find() => Log.GetSnapshot().FirstOrDefault(line => line.Level == level && line.Message.Contains(text))?.Message;
        await Wait.UntilAsync(() => Find() is not null, $"the log has: {text}");
        return Find()!;
    }
}
