using System.Collections;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Wire.Platform;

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
    private const long ReportIntervalMillis = 10_000;

    /// <summary>The time for the last lines if no host sets one, and the time that they get even after the host's timeout.</summary>
    private static readonly TimeSpan s_flushTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_minFlushTime = TimeSpan.FromMilliseconds(250);

    private Task _written = Task.CompletedTask;
    private long _lost;
    private long _reportAt;

    /// <summary>Starts a thread that writes the events until the queue ends. A logger that throws or blocks loses only lines.</summary>
    public void Start(EventLogQueue events)
    {
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        OutOfMemory.StartThread("quorate-log", () =>
        {
            Drain(events);
            written.TrySetResult();
        });
        _written = written.Task;
    }

    /// <summary>Waits for the last lines of a queue that has ended. After a timeout, later calls do not wait again.</summary>
    /// <param name="shutdownTimeout">The host's timeout. Without one, the wait takes at most five seconds.</param>
    public async Task FinishAsync(CancellationToken shutdownTimeout = default)
    {
        var limit = shutdownTimeout.CanBeCanceled ? Timeout.InfiniteTimeSpan : s_flushTimeout;
        await _written.WaitAsync(s_minFlushTime, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _written.WaitAsync(limit, shutdownTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _written = Task.CompletedTask;
    }

    private void Drain(EventLogQueue events)
    {
        while (events.WaitForItem() && events.TryTake(out var logged))
        {
            if (logged.Reached is { } reached)
                reached.SetResult();
            else if (!TryWrite(logged))
                _lost++;
            else if (Environment.TickCount64 >= _reportAt)
                ReportLost(events);
        }
        ReportLost(events);
    }

    private void ReportLost(EventLogQueue events)
    {
        if ((_lost += events.TakeDropped()) == 0)
            return;
        string text = string.Create(
            CultureInfo.InvariantCulture,
            $"{_lost} log lines were dropped, because the logger threw or was too slow"
        );
        if (TryWrite(new TimedLogEvent(DateTimeOffset.UtcNow, LogEvent.HostResources, Severity.Warning, text)))
            (_lost, _reportAt) = (0, Environment.TickCount64 + ReportIntervalMillis);
    }

    private bool TryWrite(in TimedLogEvent logged)
    {
        try
        {
            Write(logged);
            return true;
        }
        catch (Exception)
        {
            return false; // the logger is the only place to report this, once it works again
        }
    }

    private void Write(in TimedLogEvent logged)
    {
        var level = ClientLog.LogLevelOf(logged.Level);
        if (!logger.IsEnabled(level))
            return;
        // These events quote texts that are also stored in the group catalog.
        string text = logged.Kind is LogEvent.PartitionClosed or LogEvent.Setting ? RefusalTexts.RewordTrouble(logged.Text) : logged.Text;
        logger.Log(
            level,
            new EventId((int)logged.Kind, logged.Kind.ToString()),
            new LogState(logged.At, member(), text),
            null,
            static (state, _) => state.Text
        );
    }
}
