using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate;
using Quorate.Shell;

namespace Embedded;

/// <summary>Embeds a member with its default settings, and uses a map. It also compiles with release 0.4.0.</summary>
internal sealed class QuorateNode(QuorateMember member, QuorateMap<int, string> map) : Node
{
    private QuorateMap<int, string>? _local;
    private QuorateMapCache<int, string>? _cache;

    protected override bool IsLeader => member.Leader == member.Options.Id;

    public static Node Start(int index, string[] addresses, string directory)
    {
        var (member, client) = StartHost(index, addresses, directory);
        return new QuorateNode(member, client.GetMap<int, string>("store"));
    }

    public static (QuorateMember, QuorateClient) StartHost(int index, string[] addresses, string directory)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuorate(o =>
        {
            o.Id = index + 1;
            o.Members = string.Join(',', addresses.Select(static (address, i) => $"{i + 1}={address}"));
            o.Listen = "127.0.0.1:0";
            o.Data = directory;
        });
        var host = builder.Build();
        host.Start();
        var member = host.Services.GetRequiredService<QuorateMember>();
        member.Serving.Wait();
        return (member, host.Services.GetRequiredService<QuorateClient>());
    }

    protected override ValueTask PutAsync(int key) => new(map.SetAsync(key, Value));

    protected override ValueTask<string> ReadLinearizableAsync(int key) => ValueOf(map.GetAsync(key));

    protected override ValueTask<string> ReadLocalAsync(int key) =>
        ValueOf((_local ??= map.WithReads(ReadConsistency.Session)).GetAsync(key));

    protected override ValueTask<string> ReadCachedAsync(int key) => ValueOf((_cache ??= map.CreateCache()).GetAsync(key));

    /// <summary>Disposes the cache, because its watch would receive every write of the next load.</summary>
    protected override void EndLoad()
    {
        _cache?.DisposeAsync().AsTask().Wait();
        _cache = null;
    }

    private static async ValueTask<string> ValueOf(Task<Entry<int, string>?> read) => await read is { } entry ? entry.Value : "";
}
