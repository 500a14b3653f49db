using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Quorate.TestKit;

/// <summary>Shortens the use of <see cref="FakeLogger"/>.</summary>
public static class FakeLogs
{
    /// <summary>Returns the messages that were logged so far, oldest first.</summary>
    public static IReadOnlyList<string> Messages(this FakeLogCollector log) => [.. log.GetSnapshot().Select(static line => line.Message)];

    /// <summary>Returns whether a message that was logged so far contains the text.</summary>
    public static bool Contains(this FakeLogCollector log, string text) =>
        log.GetSnapshot().Any(line => line.Message.Contains(text, StringComparison.Ordinal));

    /// <summary>Creates a factory whose loggers write to the collector, for example for a client's options.</summary>
    public static ILoggerFactory CreateLoggerFactory(this FakeLogCollector log) => new LoggerFactory([new FakeLoggerProvider(log)]);
}
