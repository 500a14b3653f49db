using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Client.Tests.Support;

/// <summary>Runs a client whose warnings about the application can be examined.</summary>
internal sealed class LoggedClient : IAsyncDisposable
{
    private readonly FakeLogCollector _log = new();

    public LoggedClient(string address, QuorateStrictLevel strict = default) =>
        Client = new(
            new()
            {
                ConnectionString = address,
                LoggerFactory = _log.CreateLoggerFactory(),
                Strict = strict,
            }
        );

    public ConnectedClient Client { get; }

    /// <summary>Gets all such events so far. The log is written on another thread, so this waits for a marker that follows them.</summary>
    public async Task<string[]> WarningsAsync(LogEvent kind = LogEvent.ClientMisuse)
    {
        string marker = Guid.NewGuid().ToString();
        Client.Log.Log(LogEvent.ClientWork, Severity.Warning, marker);
        await Wait.UntilAsync(() => _log.Contains(marker));
        return [.. _log.GetSnapshot().Where(line => line.Id.Id == (int)kind).Select(static line => line.Message)];
    }

    public async Task AssertWarnedOnceAsync(string text) =>
        Assert.Contains(text, Assert.Single(await WarningsAsync()), StringComparison.Ordinal);

    public ValueTask DisposeAsync() => Client.DisposeAsync();
}
