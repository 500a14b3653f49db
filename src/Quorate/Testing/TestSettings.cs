using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Quorate.Client;

namespace Quorate.Testing;

/// <summary>
/// Moves the sources of <c>Configuration.AddQuorate</c> to the test's cluster. They are created before the services, with clients of their
/// own. The constructor loads them, because the constructors of later hosted services may read settings.
/// </summary>
internal sealed class TestSettings : BackgroundService
{
    private readonly ConnectedClient _client;
    private readonly MapSettings[] _sources;

    public TestSettings(QuorateClient client, IConfiguration configuration)
    {
        _client = (ConnectedClient)client;
        _sources = [.. MapSettings.AllIn(configuration).Where(static source => !source.UsesDefaultClient)];
        foreach (var source in _sources)
        {
            (source as IDisposable)?.Dispose();
            source.LoadAsync(_client).GetAwaiter().GetResult();
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_sources.Select(source => source.FollowAsync(_client, stoppingToken)));
}
