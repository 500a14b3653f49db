using System.Diagnostics;
using Quorate.Hosting;
using Quorate.Shell;

namespace Quorate.Backups;

/// <summary>
/// Takes a member's scheduled backups, off the event loop, until the member stops. Its only persistent state is the names of its files, so
/// it depends on no leader and continues after a restart. The properties are thread-safe.
/// </summary>
internal sealed class BackupSchedule
{
    /// <summary>Members that start together take their first backups at this many different times.</summary>
    private const int Slots = 8;

    private static readonly TimeSpan s_maxRetry = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_maxSpread = TimeSpan.FromMinutes(2);

    private readonly QuorateMember _member;
    private readonly DateTimeOffset _started = DateTimeOffset.UtcNow;
    private readonly TaskCompletionSource _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Outcomes _outcomes = new(null, 0, null);
    private volatile bool _hasListed;

    public BackupSchedule(QuorateMember member)
    {
        _member = member;
        Completion = Task.Run(RunUntilEndedAsync);
    }

    private sealed record Outcomes(DateTimeOffset? Newest, long Failures, string? Failure);

    /// <summary>Gets a task that completes when the member has stopped and no file is open.</summary>
    public Task Completion { get; }

    public TimeSpan Interval => TimeSpan.FromMilliseconds(_member.Options.BackupIntervalMs);

    /// <summary>Gets the age of the newest backup. If all attempts have failed it is huge, so that restarts cannot hide that.</summary>
    public TimeSpan Age => DateTimeOffset.UtcNow - (_outcomes.Newest ?? (Failures > 0 ? DateTimeOffset.UnixEpoch : _started));

    /// <inheritdoc cref="Runtime.Membership.MeasuredLoad.BackupMillis"/>
    public long NewestMillis => _hasListed ? _outcomes.Newest?.ToUnixTimeMilliseconds() ?? 0 : -1;

    public long Failures => _outcomes.Failures;

    /// <summary>Gets why the last attempt failed, or null if it did not.</summary>
    public string? Failure => _outcomes.Failure;

    /// <summary>Gets a value indicating whether the instance is a member. A standby takes no backups.</summary>
    public bool IsActive => MemberRunner.Of(_member).Candidacy is null;

    /// <summary>Ends the schedule before the member stops, and returns <see cref="Completion"/>.</summary>
    public Task EndAsync()
    {
        _ending.TrySetResult();
        return Completion;
    }

    public void LogWritten(string kind, string path, QuorateBackupResult result)
    {
        Log(LogEvent.BackupWritten, Severity.Info, $"wrote the {kind} backup {path} ({result.Bytes} bytes)");
        foreach (int id in result.MissingGossipMembers)
            Log(
                LogEvent.BackupFailed,
                Severity.Warning,
                $"member {id} could not be read, so gossip writes that only it had are not in the backup"
            );
    }

    private async Task RunUntilEndedAsync()
    {
        Task ended = Task.WhenAny(_member.Ended, _ending.Task);
        if (await Task.WhenAny(ended, MemberRunner.Of(_member).Ready).ConfigureAwait(false) == ended)
            return;
        using var stop = new CancellationTokenSource();
        var running = RunAsync(stop.Token);
        await ended.ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // it ends only by this cancellation
    }

    private async Task RunAsync(CancellationToken stop)
    {
        BackupFolder? folder = null;
        var owner = new WeakReference(null);
        for (TimeSpan pause; ; await Task.Delay(pause, stop).ConfigureAwait(false))
        {
            try
            {
                // An instance that joins by itself may be a standby, or have another identity than at the last backup.
                var runner = MemberRunner.Of(_member);
                if (!IsActive)
                    pause = AtMostInterval(s_maxRetry);
                else if (folder is null || owner.Target != runner.Member)
                {
                    owner.Target = runner.Member;
                    (folder, pause) = await ResumeAsync(stop).ConfigureAwait(false);
                }
                else
                    pause = await TakeAsync(folder, stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                _outcomes = _outcomes with { Failures = Failures + 1, Failure = failure.Message.ReplaceLineEndings(" ").TrimEnd('.') };
                pause = AtMostInterval(s_maxRetry);
                Log(
                    LogEvent.BackupFailed,
                    Severity.Error,
                    $"the scheduled backup failed: {Failure}. Retrying in {(int)pause.TotalSeconds} s"
                );
            }
        }
    }

    /// <summary>Finds the backups of earlier runs, and the time until the next one is due.</summary>
    private async Task<(BackupFolder, TimeSpan)> ResumeAsync(CancellationToken stop)
    {
        var options = _member.Options;
        ulong cluster = await _member.QueryAsync(static member => member.ClusterId, stop).ConfigureAwait(false);
        var folder = new BackupFolder(Path.GetFullPath(options.BackupDirectory), cluster, options.Id);
        if (folder.TimesUpTo(DateTimeOffset.UtcNow) is [var newest, ..])
            _outcomes = _outcomes with { Newest = newest };
        _hasListed = true;
        folder.Prepare();
        bool isDue = _outcomes.Newest is null || Age >= Interval;
        return (folder, isDue ? AtMostInterval(s_maxSpread) * ((options.Id - 1) % Slots) / Slots : AtMostInterval(Interval - Age));
    }

    /// <summary>Takes one backup, and returns the time until the next one is due.</summary>
    private async Task<TimeSpan> TakeAsync(BackupFolder folder, CancellationToken stop)
    {
        var time = DateTimeOffset.UtcNow;
        long began = Stopwatch.GetTimestamp();
        folder.Prepare();
        var result = await new MemberBackup(_member, folder.Cluster).WriteAsync(folder.PathOf(time), stop).ConfigureAwait(false);
        _outcomes = _outcomes with { Newest = time, Failure = null };
        LogWritten("scheduled", folder.PathOf(time), result);
        await PruneAsync(folder, time, stop).ConfigureAwait(false);
        return AtMostInterval(Interval - Stopwatch.GetElapsedTime(began));
    }

    private async Task PruneAsync(BackupFolder folder, DateTimeOffset written, CancellationToken stop)
    {
        static int[] IdsOf(Runtime.Member member) => Array.ConvertAll(member.KnownConfiguration.Members, static m => (int)m.Id.Value);
        int keep = _member.Options.BackupRetention;
        try
        {
            try
            {
                if (_member.Options.Join.Length > 0)
                    folder.PruneDeparted(written, keep, Interval, await _member.QueryAsync(IdsOf, stop).ConfigureAwait(false));
            }
            finally
            {
                folder.Prune(written, keep);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or QuorateException)
        {
            // An early retry would only fill the directory faster.
            Log(LogEvent.BackupFailed, Severity.Warning, $"old scheduled backups cannot be deleted: {failure.Message}");
        }
    }

    /// <summary>Limits a pause to the range from zero to the interval, whatever the wall clock has done.</summary>
    private TimeSpan AtMostInterval(TimeSpan pause) => TimeSpan.FromTicks(Math.Clamp(pause.Ticks, 0, Interval.Ticks));

    private void Log(LogEvent kind, Severity level, string text) => MemberRunner.Of(_member).EventLog.Log(kind, level, text);
}
