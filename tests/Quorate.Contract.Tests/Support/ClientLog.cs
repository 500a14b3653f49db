using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Quorate.Contract.Tests.Support;

/// <summary>Records the events that a client logs.</summary>
internal sealed class ClientLog : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<(int Id, string Text)> _events = [];

    public int Count(int id, string text = "") => _events.Count(logged => logged.Id == id && logged.Text.Contains(text));

    public Task WaitForAsync(int id, string text = "") => Wait.UntilAsync(() => Count(id, text) > 0, $"the log has {id} \"{text}\"");

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => _events.Enqueue((eventId.Id, $"{formatter(state, exception)} {exception?.Message}"));

    public void Dispose() => _events.Clear();
}
