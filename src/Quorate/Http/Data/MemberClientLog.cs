using Microsoft.Extensions.Logging;

namespace Quorate.Http.Data;

/// <summary>Passes the errors of a member's own clients, and the gaps of their watches, to the member's log.</summary>
internal sealed class MemberClientLog(ILogger member) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (logLevel >= LogLevel.Error || eventId.Id == (int)LogEvent.ClientMissed)
            member.Log(logLevel, eventId, state, exception, formatter);
    }

    public void Dispose()
    {
        // The member owns its logger.
    }
}
