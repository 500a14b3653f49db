using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Quorate.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class MachineHealthTests
{
    [Fact]
    public async Task A_mismatch_degrades_the_readiness_of_an_embedded_member_until_it_is_repaired()
    {
        using var data = new TemporaryDirectory();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuorate(o =>
            (o.Data, o.Listen, o.SegmentBytes) = (data.Path, $"127.0.0.1:{Ports.Free()}", ClusterOptions.SmallSegmentBytes)
        );
        builder.Services.AddQuorateStateMachine<Tally>("tally");
        builder.Services.AddHealthChecks().AddQuorate();
        using var host = builder.Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<QuorateClient>();
        var kept = host.Services.GetRequiredService<QuorateStateMachine<Tally>>();
        await using (var wrong = await client.OpenStateMachineAsync<Tally>("tally"))
        {
            wrong.QueryLocal(static tally => tally.Count = 100);
            await kept.ExecuteAsync(new Add());
            await Wait.UntilAsync(async () =>
                await ReadinessAsync() is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains("copies that differ")
            );
        }

        await client.RepairStateMachineAsync("tally", kept.CopyName);

        await Wait.UntilAsync(async () => (await ReadinessAsync()).Status == HealthStatus.Healthy);
        await host.StopAsync();

        async Task<HealthReportEntry> ReadinessAsync() =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["quorate-ready"];
    }

    private sealed record Add : IStateMachineCommand;

    private sealed class Tally
    {
        public int Count { get; set; }

        public void Apply(Add _) => Count++;
    }
}
