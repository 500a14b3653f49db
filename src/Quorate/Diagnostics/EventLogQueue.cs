using System.Threading.Channels;

namespace Quorate.Hosting;

/// <summary>A log event with its timestamp.</summary>
internal readonly record struct TimedLogEvent(DateTimeOffset At, LogEvent Kind, int Level, string Text);

/// <summary>A bounded queue for log events that never blocks the event loop. When it is full, new events are dropped and counted.</summary>
internal sealed class EventLogQueue : IEventLog
{
    public const int Capacity = 4096;
    private readonly Channel<TimedLogEvent> _events;
    private long _dropped;

    public EventLogQueue() =>
        _events = Channel.CreateBounded<TimedLogEvent>(
            new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true },
            _ => Interlocked.Increment(ref _dropped)
        );

    public long Dropped => Interlocked.Read(ref _dropped);

    public ChannelReader<TimedLogEvent> Reader => _events.Reader;

    public void Log(LogEvent kind, int level, string text) =>
        _events.Writer.TryWrite(new TimedLogEvent(DateTimeOffset.UtcNow, kind, level, text));

    public void End() => _events.Writer.TryComplete();
}
