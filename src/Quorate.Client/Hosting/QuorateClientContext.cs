using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate;

/// <summary>Lets a library that is built on a client use that client's name, log and health check.</summary>
public sealed class QuorateClientContext
{
    private readonly QuorateClientOptions _options;
    private readonly ClientLog _log;
    private readonly ConcurrentDictionary<Report, string> _problems = new();

    internal QuorateClientContext(QuorateClientOptions options, ClientLog log) => (_options, _log) = (options, log);

    /// <summary>Gets the <see cref="QuorateClientOptions.ClientName"/>.</summary>
    public string ClientName => _options.ClientName;

    /// <summary>Gets the <see cref="QuorateClientOptions.Strict"/> level.</summary>
    public QuorateStrictLevel Strict => _options.Strict;

    /// <summary>Gets the serializer of the client's values.</summary>
    public QuorateClientSerializer Serializer => field ??= new(_options);

    /// <summary>Gets the time of the fake clock of an in-memory cluster, or <see langword="null"/> if there is none.</summary>
    public DateTimeOffset? TestTime => _options.TestClock?.Now;

    /// <summary>Gets whether the client belongs to an in-memory test cluster.</summary>
    public bool IsInMemory => _options.TestClock is not null;

    /// <summary>Gets the messages of the problems that were reported and have not ended.</summary>
    public IReadOnlyList<string> Problems => [.. _problems.Values];

    /// <summary>Logs a warning as event 2010.</summary>
    /// <param name="message">The message.</param>
    public void LogWarning(string message) => _log.Log(LogEvent.ClientComponent, Severity.Warning, message);

    /// <summary>Logs an error as event 2010, and degrades the health check of the client or of its embedded member.</summary>
    /// <param name="message">What has failed, and what to do.</param>
    /// <param name="cause">An exception to log with the message.</param>
    /// <returns>The report. Dispose it when the problem has ended.</returns>
    public IDisposable ReportProblem(string message, Exception? cause = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(message);
        var report = new Report(this);
        _problems[report] = message;
        _log.Log(LogEvent.ClientComponent, Severity.Error, cause is null ? message : message + Environment.NewLine, cause);
        return report;
    }

    private sealed class Report(QuorateClientContext owner) : IDisposable
    {
        public void Dispose() => owner._problems.TryRemove(this, out _);
    }
}
