using System.Globalization;

namespace Quorate.Hosting;

/// <summary>
/// The first and the last line of a member's log, and why it stopped. A file in the data directory says while it runs that it does: when
/// the next start finds it, the run before ended without a stop. Safe from any thread.
/// </summary>
internal sealed class LifeLog(QuorateOptions options, INotes notes)
{
    private RunningFile? _running;
    private string? _asked;

    /// <summary>The first line, and behind it what is to be said about the settings.</summary>
    public void Begin(int members)
    {
        string size = members == 1 ? "alone" : string.Create(CultureInfo.InvariantCulture, $"one of {members}");
        string data = options.Storage == "memory" ? "nothing is kept (storage memory)"
            : $"data {Path.GetFullPath(options.Data)} (storage {options.Storage})";
        string who = string.Create(CultureInfo.InvariantCulture, $"member {options.Id}, {size}, protocol {options.Protocol}");
        notes.Note(NoteKind.Started, 1, $"quorate {QuorateVersion.Text} starts: {who}, {data}, process {Environment.ProcessId}");
        foreach (var notice in options.Notices) notes.Note(NoteKind.Setting, notice.Level, notice.Text);
    }

    /// <summary>The data directory is this process's now.</summary>
    /// <param name="bootId">Changes when the machine boots; empty where that is not known.</param>
    public void Opened(string bootId)
    {
        if (options.Storage == "memory") return;
        if (new NewDirectory(options.Data, options.Storage).CloseToOthers() is { } readable) notes.Note(NoteKind.Setting, 2, readable);
        _running = new RunningFile(Path.Join(Path.GetFullPath(options.Data), options.Storage), bootId);
        if (_running.Before is { } before) notes.Note(NoteKind.Started, 2, $"the run before this one ended without a stop: {before}");
        if (_running.Write() is { } wrong) notes.Note(NoteKind.Started, 1,
            $"whether this run ends without a stop will not be known: {wrong}");
    }

    /// <summary>Said at once, and once: whoever pressed Ctrl-C sees that it was heard.</summary>
    public void Stopping(string why)
    {
        if (Interlocked.CompareExchange(ref _asked, why, null) is null)
            notes.Note(NoteKind.Stopping, 1, $"stopping: {why}; what is under way is finished first");
    }

    /// <summary>The last line.</summary>
    public void Ended(Exception? failure)
    {
        _running?.Remove();
        if (failure is null) notes.Note(NoteKind.Stopped, 1, $"stopped: {_asked ?? "asked to"}");
        else notes.Note(NoteKind.Stopped, 3, $"stopped by a failure: {failure.Message.ReplaceLineEndings(" ")}");
    }
}
