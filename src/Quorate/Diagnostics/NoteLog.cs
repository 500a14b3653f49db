using System.Collections;
using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Quorate.Hosting;

/// <summary>What a logger is given of a line: the text, and for those that keep values, who says it and when.</summary>
internal readonly record struct LoggedNote(DateTimeOffset At, int Member, string Text) : IReadOnlyList<KeyValuePair<string, object?>>
{
    public int Count => 2;

    public KeyValuePair<string, object?> this[int index] => index switch
    {
        0 => new("Member", Member),
        1 => new("{OriginalFormat}", Text),
        _ => throw new ArgumentOutOfRangeException(nameof(index)),
    };

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
    {
        for (int i = 0; i < Count; i++) yield return this[i];
    }

    public override string ToString() => Text;

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>Notes as log lines: the kind of a note is the event's id and name.</summary>
internal sealed class NoteLog(ILogger logger, int member)
{
    /// <summary>Writes what the main loop notes, until the notes end.</summary>
    public async Task TellAsync(NotesRing notes)
    {
        await foreach (var note in notes.Reader.ReadAllAsync().ConfigureAwait(false)) Write(note);
        if (notes.Dropped > 0)
            Write(new TimedNote(DateTimeOffset.UtcNow, NoteKind.Stopped, 2,
                string.Create(CultureInfo.InvariantCulture, $"{notes.Dropped} log lines were dropped")));
    }

    public void Write(in TimedNote note)
    {
        var level = note.Level switch { 0 => LogLevel.Debug, 1 => LogLevel.Information, 2 => LogLevel.Warning, _ => LogLevel.Error };
        if (!logger.IsEnabled(level)) return;
        logger.Log(level, new EventId((int)note.Kind, note.Kind.ToString()), new LoggedNote(note.At, member, note.Text), null,
            static (said, _) => said.Text);
    }
}
