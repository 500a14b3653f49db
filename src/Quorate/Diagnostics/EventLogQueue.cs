using System.Threading.Channels;

namespace Quorate.Hosting;

/// <summary>A log event with its timestamp.</summary>
internal readonly record struct TimedLogEvent(DateTimeOffset At, LogEvent Kind, int Level, string Text)
{
    /// <summary>Gets the source to complete instead of writing a line, if this only marks a place in the queue.</summary>
    public TaskCompletionSource? Reached { get; init; }
}

/// <summary>A bounded queue for log events that never blocks the event loop. When it is full, new events are dropped and counted.</summary>
internal sealed class EventLogQueue : IEventLog
{
    public const int Capacity = 4096;
    private readonly Channel<TimedLogEvent> _events;
    private long _dropped;

    public EventLogQueue() =>
        _events = Channel.CreateBounded<TimedLogEvent>(
            new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true },
            OnDropped
        );

    public long Dropped => Interlocked.Read(ref _dropped);

    public ChannelReader<TimedLogEvent> Reader => _events.Reader;

    public void Log(LogEvent kind, int level, string text) =>
        _events.Writer.TryWrite(new TimedLogEvent(DateTimeOffset.UtcNow, kind, level, text));

    /// <summary>Completes when all events that are in the queue have been written, or at once if the queue is full or has ended.</summary>
    public Task FlushAsync()
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _events.Writer.TryWrite(new TimedLogEvent { Reached = reached }) ? reached.Task : Task.CompletedTask;
    }

    public void End() => _events.Writer.TryComplete();

    private void OnDropped(TimedLogEvent dropped)
    {
        if (dropped.Reached is { } reached)
            reached.SetResult();
        else
            Interlocked.Increment(ref _dropped);
    }
}
