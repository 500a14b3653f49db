using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Integrations.Tests.Jobs;

/// <summary>Runs instances of an application with the job Report, on a fake clock.</summary>
public abstract class JobHost : IAsyncLifetime
{
    protected static readonly DateTimeOffset Start = new(2026, 3, 27, 0, 0, 30, TimeSpan.Zero);

    private readonly List<IHost> _hosts = [];
    private readonly ConcurrentQueue<QuorateJobContext> _runs = new();
    private string _address = "";

    protected string Address => _address;
    protected QuorateClient Client { get; private set; } = null!;
    protected FakeTimeProvider Clock { get; } = new(Start);
    protected FakeLogCollector Log { get; } = new();
    protected QuorateJobs Jobs => new(Client, Clock);
    protected QuorateJobContext[] Runs => [.. _runs];

    /// <summary>Gets or sets what the job does after it has been added to <see cref="Runs"/>.</summary>
    protected Func<QuorateJobContext, CancellationToken, Task> Work { get; set; } = static (_, _) => Task.CompletedTask;

    public Task InitializeAsync() => Task.FromResult(Client = QuorateInMemory.Start(static _ => { }, out _address));

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }
        await Client.DisposeAsync();
    }

    protected Task<IHost> StartAsync(
        string schedule,
        Action<QuorateJobOptions>? configure = null,
        TimeProvider? clock = null,
        string? servers = null,
        Action<HostApplicationBuilder>? build = null
    ) =>
        StartHostAsync(
            builder =>
            {
                builder.Services.AddQuorateJob<Report>(schedule, configure);
                build?.Invoke(builder);
            },
            clock,
            servers
        );

    protected async Task<IHost> StartHostAsync(Action<HostApplicationBuilder> build, TimeProvider? clock = null, string? servers = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(clock ?? Clock).AddSingleton(this).AddSingleton(Log.CreateLoggerFactory());
        builder.Services.AddQuorateClient(o => o.ConnectionString = servers ?? _address);
        builder.Services.AddHealthChecks();
        build(builder);
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    /// <summary>Gives one instance something to do before <see cref="Work"/>.</summary>
    protected static Action<HostApplicationBuilder> OnRun(Action<QuorateJobContext> action) =>
        builder => builder.Services.AddSingleton(action);

    protected static async Task<HealthStatus> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    protected Task WaitForInstancesAsync(int count, string prefix = "jobs:") =>
        Wait.UntilAsync(async () => await Client.GetMap<long, byte[]>(prefix + "instances").CountAsync() == count, "the instances");

    /// <summary>Stores the job's schedule in the format of release 0.3.0.</summary>
    protected Task StoreEarlierScheduleAsync(
        string schedule,
        DateTimeOffset handledUntil,
        bool isPaused = false,
        DateTimeOffset? nextRun = null
    ) =>
        Client
            .GetMap<string, byte[]>("jobs:schedules")
            .SetAsync(
                "Report",
                JsonSerializer.SerializeToUtf8Bytes(
                    new
                    {
                        schedule = new { expression = schedule, timeZone = "UTC" },
                        handledUntil,
                        isPaused,
                        nextRun,
                    }
                )
            );

    protected Task EnqueueAsync(DateTimeOffset scheduledAt) =>
        Client.GetWorkQueue<byte[]>("jobs:Report").AddAsync(JsonSerializer.SerializeToUtf8Bytes(new { scheduledAt, isManual = false }));

    protected async Task<QuorateJobInfo> WaitForAsync(Func<QuorateJobInfo, bool> condition)
    {
        QuorateJobInfo? job = null;
        await Wait.UntilAsync(
            async () => (job = (await Jobs.ListAsync()).SingleOrDefault()) is not null && condition(job),
            "the job's state"
        );
        return job!;
    }

    /// <summary>Sets the clock, and waits until everything that is due has run.</summary>
    protected Task<QuorateJobInfo> AdvanceToAsync(DateTimeOffset time)
    {
        Clock.SetUtcNow(time);
        return WaitForAsync(job => job.NextRun > time && job.Pending == 0);
    }

    private sealed class Report(JobHost test, Action<QuorateJobContext>? own = null) : IQuorateJob
    {
        public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken)
        {
            test._runs.Enqueue(context);
            own?.Invoke(context);
            return test.Work(context, cancellationToken);
        }
    }
}
