using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Quorate.Integrations;

/// <summary>Wraps the application's logger, so that an exception from it loses only the line.</summary>
internal sealed class GuardedLogger(ILogger inner) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        try
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception failure)
        {
            Debug.WriteLine(failure); // there is no other log to report it to
        }
    }
}
