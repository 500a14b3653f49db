using System.Threading.Channels;

namespace Quorate.Hosting;

/// <summary>A log event with its timestamp.</summary>
internal readonly record struct TimedNote(DateTimeOffset At, NoteKind Kind, int Level, string Text);

/// <summary>A bounded queue for log events that never blocks the event loop. When it is full, new events are dropped and counted.</summary>
internal sealed class NotesRing : INotes
{
    public const int Capacity = 4096;
    private readonly Channel<TimedNote> _notes;
    private long _dropped;

    public NotesRing() => _notes = Channel.CreateBounded<TimedNote>(
        new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true },
        _ => Interlocked.Increment(ref _dropped));

    public long Dropped => Interlocked.Read(ref _dropped);

    public ChannelReader<TimedNote> Reader => _notes.Reader;

    public void Note(NoteKind kind, int level, string text) =>
        _notes.Writer.TryWrite(new TimedNote(DateTimeOffset.UtcNow, kind, level, text));

    public void End() => _notes.Writer.TryComplete();
}
