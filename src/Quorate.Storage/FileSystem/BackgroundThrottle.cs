namespace Quorate.Storage.FileSystem;

/// <summary>Specifies how fast snapshots and new segments are written while the journal is busy.</summary>
internal enum BackgroundPace
{
    /// <summary>Without pauses, because something waits for the work.</summary>
    Urgent,

    /// <summary>With short pauses (storage.md §4.2).</summary>
    Routine,

    /// <summary>With long pauses, because a backup also competes with the clients (backup.md §4).</summary>
    Backup,
}

/// <summary>
/// Slows snapshots and the preparation of segments, so that clients keep most of the processor and the disk. A pause ends when the journal
/// has grown by a fraction of the piece, so that the work keeps up with any load. There are no pauses while the journal is idle.
/// </summary>
/// <param name="sleep">Blocks the calling thread for a number of milliseconds.</param>
internal sealed class BackgroundThrottle(Action<int> sleep)
{
    private const int StepMillis = 5,
        RoutineBytesPerMilli = 48 * 1024,
        BackupBytesPerMilli = 16 * 1024,
        IdleSteps = 10;

    private volatile BackgroundPace _pace;
    private long _journalBytes,
        _seenBytes;
    private int _unchangedSteps;

    /// <summary>Reports the state of the member. The event loop calls it in each turn.</summary>
    public void Update(BackgroundPace pace, long journalBytes)
    {
        _pace = pace;
        Volatile.Write(ref _journalBytes, journalBytes);
    }

    /// <inheritdoc cref="IDisk.Throttle"/>
    public bool Pause(int bytes)
    {
        var (bytesPerMilli, lead) = _pace == BackgroundPace.Backup ? (BackupBytesPerMilli, 2) : (RoutineBytesPerMilli, 4);
        long until = Volatile.Read(ref _journalBytes) + bytes / lead;
        int steps = bytes / bytesPerMilli / StepMillis;
        for (int step = 0; step < steps; step++)
        {
            long written = Volatile.Read(ref _journalBytes);
            _unchangedSteps = written == _seenBytes ? _unchangedSteps + 1 : 0;
            _seenBytes = written;
            if (_unchangedSteps >= IdleSteps)
                return false;
            if (written >= until || _pace == BackgroundPace.Urgent)
                break;
            sleep(StepMillis);
        }
        return steps > 0;
    }
}
