using Quorate.Hosting;
using Quorate.Runtime.Joining;
using Quorate.Shell;

namespace Quorate.Backups;

/// <summary>Writes the backups of a departing member, one at a time and off the event loop, and keeps the newest (joining.md §6.1).</summary>
internal sealed class DepartureBackups(QuorateMember member) : IDepartureBackups
{
    private TaskCompletionSource _superseded = new();
    private string? _previous;

    /// <summary>Gets a task that completes when no file is open.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    private MemberRunner Runner => MemberRunner.Of(member);

    public void Write(bool isFinal, Action<bool> completed)
    {
        _superseded.SetResult();
        _superseded = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var unwanted = Task.WhenAny(_superseded.Task, member.Ended);
        var earlier = Task.WhenAll(Completion, member.Backups!.EndAsync());
        var folder = new BackupFolder(Path.GetFullPath(member.Options.BackupDirectory), Runner.Member!.ClusterId, member.Options.Id);
        Completion = Task.Run(async () =>
        {
            await earlier.ConfigureAwait(false);
            using var stop = new CancellationTokenSource();
            var writing = TryWriteAsync(folder, isFinal ? "final" : "provisional", stop.Token);
            await Task.WhenAny(writing, unwanted).ConfigureAwait(false);
            await stop.CancelAsync().ConfigureAwait(false);
            bool isWritten = await writing.ConfigureAwait(false);
            Runner.Post(_ => completed(isWritten), static _ => { }); // a member that has stopped needs no answer
        });
    }

    private async Task<bool> TryWriteAsync(BackupFolder folder, string kind, CancellationToken stop)
    {
        string path = folder.PathOf(DateTimeOffset.UtcNow);
        try
        {
            folder.Prepare();
            var result = await new MemberBackup(member).WriteAsync(path, stop).ConfigureAwait(false);
            member.Backups!.LogWritten(kind, path, result);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            if (!stop.IsCancellationRequested)
                Runner.EventLog.Log(LogEvent.BackupFailed, 3, $"the {kind} backup failed: {failure.Message.ReplaceLineEndings(" ")}");
            return false;
        }
        ReplacePrevious(path);
        return true;
    }

    private void ReplacePrevious(string written)
    {
        try
        {
            if (_previous is not null && _previous != written)
                File.Delete(_previous);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Runner.EventLog.Log(LogEvent.BackupFailed, 2, $"the provisional backup cannot be deleted: {failure.Message}");
        }
        _previous = written;
    }
}
