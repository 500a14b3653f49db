namespace Quorate.Hosting;

/// <summary>A log event with its timestamp.</summary>
internal readonly record struct TimedLogEvent(DateTimeOffset At, LogEvent Kind, Severity Level, string Text)
{
    /// <summary>Gets the source to complete instead of writing a line, if this only marks a place in the queue.</summary>
    public TaskCompletionSource? Reached { get; init; }
}

/// <summary>A bounded queue for log events that never blocks the event loop. When it is full, new events are dropped and counted.</summary>
internal sealed class EventLogQueue() : DroppingQueue<TimedLogEvent>(Capacity, MaxChars, static logged => logged.Text.Length), IEventLog
{
    public const int Capacity = 4096;
    private const int MaxChars = 2 * 1024 * 1024;

    public void Log(LogEvent kind, Severity level, string text) =>
        Add(new TimedLogEvent(DateTimeOffset.UtcNow, kind, level, LongText.Shorten(text, LongText.MaxLogChars)));

    /// <summary>Completes when all events that are in the queue have been written, or at once if the queue is full or has ended.</summary>
    public Task FlushAsync()
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return TryAdd(new TimedLogEvent { Text = "", Reached = reached }) ? reached.Task : Task.CompletedTask;
    }
}
