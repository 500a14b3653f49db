using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Cli.Tests.Instances;

/// <summary>Runs web applications whose embedded members form one disposable cluster, by default with one voter.</summary>
internal sealed class Applications : IAsyncDisposable
{
    private readonly string[] _peers = [.. Ports.Free(4).Select(static port => $"127.0.0.1:{port}")];
    private readonly List<Application> _started = [];

    /// <summary>Gets the directories, the log and the waits.</summary>
    public EmbeddedCluster Cluster { get; } = new();

    public string BackupDirectory => Cluster.PathOf("backups");

    public string[] Backups => Directory.Exists(BackupDirectory) ? Directory.GetFiles(BackupDirectory, "*.qbak") : [];

    public Application Create(Action<QuorateOptions>? configure = null, Action<HostOptions>? host = null, string? settingsMap = null)
    {
        int index = _started.Count;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(new FakeLoggerProvider(Cluster.Log)).AddFilter("Microsoft", LogLevel.Warning);
        builder.Services.Configure(host ?? (static o => o.ShutdownTimeout = Timeout.InfiniteTimeSpan));
        builder.AddQuorate(
            o =>
            {
                (o.Join, o.ClusterName, o.Peer, o.ZooKeeper) = (
                    string.Join(',', _peers),
                    "shop",
                    _peers[index],
                    $"127.0.0.1:{Ports.Free()}"
                );
                (o.Data, o.SegmentBytes) = (Cluster.PathOf($"{index}"), Cluster.Options("").SegmentBytes);
                (o.Disposable, o.Voters, o.HttpChanges) = (true, 1, "anyone");
                configure?.Invoke(o);
            },
            settingsMap
        );
        _started.Add(new Application(builder.Build()));
        return _started[^1];
    }

    public async Task<Application> StartAsync(Action<QuorateOptions>? configure = null)
    {
        var application = Create(configure);
        await application.StartAsync();
        await Cluster.WaitUntilReadyAsync(application.Member);
        return application;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(static application => application.DisposeAsync().AsTask()));
        await Cluster.DisposeAsync();
    }
}
