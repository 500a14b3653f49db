using Quorate.Hosting;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Recorder.Doors;

namespace Quorate.Shell;

/// <summary>
/// A recorded member, run again: the doors that <see cref="QuorateMember"/> named in its record stand here once more, and give what they
/// gave.
/// </summary>
public static class MemberReplay
{
    /// <summary>
    /// Runs the record in a directory. Throws <see cref="RecordException"/> with one clear line when it cannot even begin.
    /// </summary>
    /// <param name="directory">The record.</param>
    /// <param name="keyFile">Its key; empty: where the record says that it stood.</param>
    /// <param name="trace">A line an event; null for none.</param>
    /// <param name="note">What the member noted, again; null for nobody.</param>
    public static ReplayOutcome Run(string directory, string keyFile, Action<string>? trace = null, Action<int, string>? note = null)
    {
        string key = keyFile.Length > 0 ? keyFile : RecordKeys.PlaceOf(directory)
            ?? throw new RecordException($"{directory} holds no record");
        using var record = new RecordReader(directory, RecordKeys.Read(key));
        Func<string, string> digest = _ => Digest(record);
        var clock = new TurnClock();
        var options = new ReplayOptions
        {
            Named =
            [
                ("digest", digest), ("audit", new Unheard()), ("clock", clock), ("notes", new Notes(note)),
                ("process", new ProcessFigures(_ => Figure(record), isReplay: true)),
            ],
            Pumped = [typeof(MemberFaces)],
            Clock = now => clock.Now = now,
            Trace = trace,
        };
        Replay replay;
        try
        {
            replay = new Replay(record, options);
        }
        catch (ImageException no)
        {
            throw new RecordException($"{record.File}: the opening cannot be put together: {no.Message} " +
                $"(written by {record.Version}, this is {QuorateVersion.Text})", no);
        }
        return replay.Run();
    }

    private static string Digest(RecordReader record)
    {
        if (record.Take() is var found && found != RecordEvent.Digest)
            throw new ReplayDifference($"a client shows an identity; the record says {found}");
        return record.Text();
    }

    private static long Figure(RecordReader record)
    {
        if (record.Take() is var found && found != RecordEvent.Figure)
            throw new ReplayDifference($"a figure of the process is asked for; the record says {found}");
        return record.Int64();
    }

    /// <summary>What was changed then is in the audit log already.</summary>
    private sealed class Unheard : IAudit
    {
        public void Changed(in AuditedChange change)
        {
        }
    }

    private sealed class Notes(Action<int, string>? note) : INotes
    {
        public void Note(NoteKind kind, int level, string text) => note?.Invoke(level, text);
    }
}
