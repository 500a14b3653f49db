using Microsoft.Extensions.Logging;

namespace Quorate.TestKit.Application;

/// <summary>Writes Quorate's events directly to standard error, which a misbehaving host can break.</summary>
internal sealed class ErrorLogger(string category = "") : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => new ErrorLogger(categoryName);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => category.StartsWith("Quorate", StringComparison.Ordinal);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel))
            Console.Error.WriteLine($"{logLevel} {eventId}: {formatter(state, exception)}{exception}");
    }

    public void Dispose() { }
}
