using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Hosting;
using Quorate.Shell;

namespace Quorate.Client.Tests.Support;

/// <summary>A real member in this process, without a disk, on a free port. Sessions may be as short as half a second.</summary>
public sealed class MemberFixture : IAsyncLifetime
{
    private readonly QuorateMember _member = new(
        new()
        {
            Storage = "memory",
            ZooKeeper = "127.0.0.1:0",
            TickTime = 1000,
            MinSessionTimeout = 500,
        },
        NullLogger.Instance
    );

    public string Address => _member.ZooKeeper;

    internal MemberMetrics Figures => _member.Metrics;

    public QuorateClient Connect(double seconds = 10) =>
        QuorateClient.Create(new QuorateClientOptions { ConnectionString = Address, SessionTimeout = TimeSpan.FromSeconds(seconds) });

    public async Task InitializeAsync()
    {
        _member.Start();
        await _member.Serving;
    }

    public Task StopAsync() => _member.StopAsync();

    public async Task DisposeAsync() => await _member.DisposeAsync();
}
