using System.Diagnostics;
using StackExchange.Redis;

namespace Integrations;

public interface IWriter : IGrainWithIntegerKey
{
    Task Write();
}

public interface IRedisGrain : IWriter;

public interface IQuorateGrain : IWriter;

[GenerateSerializer]
public sealed record Account(long Writes, string Text);

public abstract class WritingGrain(IPersistentState<Account> state) : Grain
{
    private static readonly string s_text = new('x', 100);

    public Task Write()
    {
        state.State = new Account(state.State.Writes + 1, s_text);
        return state.WriteStateAsync();
    }
}

public sealed class RedisGrain([PersistentState("account", "redis")] IPersistentState<Account> state) : WritingGrain(state), IRedisGrain;

public sealed class QuorateGrain([PersistentState("account", "quorate")] IPersistentState<Account> state)
    : WritingGrain(state),
        IQuorateGrain;

/// <summary>Runs one silo with both storage providers. Each grain has one write in progress at all times.</summary>
internal sealed class GrainLoad(IHost silo) : IAsyncDisposable
{
    public const int Grains = 200;

    public static async Task<GrainLoad> StartAsync(Servers servers)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(Servers.FreePort(), Servers.FreePort())
                .AddRedisGrainStorage("redis", o => o.ConfigurationOptions = ConfigurationOptions.Parse(servers.Redis))
                .AddQuorateGrainStorage("quorate", o => o.ConnectionString = servers.Quorate)
        );
        var host = builder.Build();
        await host.StartAsync();
        return new GrainLoad(host);
    }

    /// <summary>Returns the writes per second.</summary>
    public async Task<double> RunAsync<TGrain>(TimeSpan duration)
        where TGrain : IWriter
    {
        var factory = silo.Services.GetRequiredService<IGrainFactory>();
        var clock = Stopwatch.StartNew();
        int[] writes = await Task.WhenAll(
            Enumerable
                .Range(0, Grains)
                .Select(async key =>
                {
                    var grain = factory.GetGrain<TGrain>(key);
                    int count = 0;
                    for (; clock.Elapsed < duration; count++)
                        await grain.Write();
                    return count;
                })
        );
        return writes.Sum() / clock.Elapsed.TotalSeconds;
    }

    public async ValueTask DisposeAsync()
    {
        await silo.StopAsync();
        silo.Dispose();
    }
}
