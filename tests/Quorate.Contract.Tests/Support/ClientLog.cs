using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Contract.Tests.Support;

/// <summary>Creates fake loggers for a client, and searches the events that they have recorded.</summary>
internal sealed class ClientLog : ILoggerFactory
{
    private readonly FakeLogCollector _events = new();

    /// <summary>Counts the events with this ID whose message or exception contains the text.</summary>
    public int Count(int id, string text = "") =>
        _events.GetSnapshot().Count(logged => logged.Id.Id == id && $"{logged.Message} {logged.Exception?.Message}".Contains(text));

    public Task WaitForAsync(int id, string text = "") => Wait.UntilAsync(() => Count(id, text) > 0, $"the log has {id} \"{text}\"");

    public ILogger CreateLogger(string categoryName) => new FakeLogger(_events, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => _events.Clear();
}
