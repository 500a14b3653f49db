using System.Collections;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Hosting;

/// <summary>The state passed to a logger: the message text, plus the member and time for structured logging.</summary>
internal readonly record struct LogState(DateTimeOffset At, int Member, string Text) : IReadOnlyList<KeyValuePair<string, object?>>
{
    public int Count => 2;

    public KeyValuePair<string, object?> this[int index] =>
        index switch
        {
            0 => new("Member", Member),
            1 => new("{OriginalFormat}", Text),
            _ => throw new ArgumentOutOfRangeException(nameof(index)),
        };

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
            yield return this[i];
    }

    public override string ToString() => Text;

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>Writes log events to an <see cref="ILogger"/>. The kind of event becomes the event ID and name.</summary>
internal sealed class EventLogWriter(ILogger logger, Func<int> member)
{
    /// <summary>Writes queued events until the queue is completed.</summary>
    public async Task DrainAsync(EventLogQueue events)
    {
        await foreach (var logged in events.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            if (logged.Reached is { } reached)
                reached.SetResult();
            else
                Write(logged);
        }
        if (events.Dropped > 0)
            Write(
                new TimedLogEvent(
                    DateTimeOffset.UtcNow,
                    LogEvent.Stopped,
                    2,
                    string.Create(CultureInfo.InvariantCulture, $"{events.Dropped} log lines were dropped")
                )
            );
    }

    public void Write(in TimedLogEvent logged)
    {
        var level = logged.Level switch
        {
            0 => LogLevel.Debug,
            1 => LogLevel.Information,
            2 => LogLevel.Warning,
            _ => LogLevel.Error,
        };
        if (!logger.IsEnabled(level))
            return;
        // These events quote texts that are also stored in the group catalog.
        string text = logged.Kind is LogEvent.PartitionClosed or LogEvent.Setting ? RefusalTexts.RewordPhrases(logged.Text) : logged.Text;
        logger.Log(
            level,
            new EventId((int)logged.Kind, logged.Kind.ToString()),
            new LogState(logged.At, member(), text),
            null,
            static (state, _) => state.Text
        );
    }
}
