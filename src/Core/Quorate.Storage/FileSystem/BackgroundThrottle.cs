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
        IdleMillis = 50;

    /// <summary>A batch with a single small write takes two blocks. The load is light after a number of such batches in a row.</summary>
    private const int SmallBatchBytes = 2 * Limits.BlockBytes,
        LightBatches = 16;

    private const int LightStepMillis = 1,
        LightBytesPerMilli = 16 * 1024,
        LightLead = 3,
        MaxLightLagBytes = 512 * 1024;

    /// <summary>On other systems, <see cref="IDiskFile.WriteBack"/> is a sync, so there must be fewer pieces.</summary>
    public static readonly int LightPieceBytes = (OperatingSystem.IsLinux() ? 32 : 256) * 1024;

    private volatile BackgroundPace _pace;
    private long _journalBytes,
        _seenBytes,
        _resumedAtBytes;
    private int _unchangedMillis;
    private volatile int _smallBatches;

    /// <inheritdoc cref="IDisk.MaxPieceBytes"/>
    public int MaxPieceBytes => IsLight ? LightPieceBytes : int.MaxValue;

    /// <summary>Gets whether clients write one at a time, so that the flush of a large piece would take several times as long as a write.</summary>
    private bool IsLight => _pace == BackgroundPace.Routine && _smallBatches == LightBatches;

    /// <summary>Reports the state of the member. The event loop calls it in each turn.</summary>
    public void Update(BackgroundPace pace, long journalBytes)
    {
        _pace = pace;
        if (journalBytes > _journalBytes)
            _smallBatches = journalBytes - _journalBytes <= SmallBatchBytes ? Math.Min(_smallBatches + 1, LightBatches) : 0;
        Volatile.Write(ref _journalBytes, journalBytes);
    }

    /// <inheritdoc cref="IDisk.Throttle"/>
    public bool Pause(int bytes)
    {
        if (IsLight)
            return PauseUnderLightLoad(bytes);
        var (bytesPerMilli, lead) = _pace == BackgroundPace.Backup ? (BackupBytesPerMilli, 2) : (RoutineBytesPerMilli, 4);
        return Wait(Volatile.Read(ref _journalBytes) + bytes / lead, bytes / bytesPerMilli, StepMillis);
    }

    /// <summary>Counts the journal's growth from the previous pause. Otherwise the many pauses would let the work fall behind.</summary>
    private bool PauseUnderLightLoad(int bytes)
    {
        long until = Math.Max(_resumedAtBytes, Volatile.Read(ref _journalBytes) - MaxLightLagBytes) + bytes / LightLead;
        bool isBusy = Wait(until, bytes / LightBytesPerMilli, LightStepMillis);
        _resumedAtBytes = Math.Min(until, Volatile.Read(ref _journalBytes));
        return isBusy;
    }

    /// <summary>Waits until the journal has reached a size. Returns false if the journal is idle, or the time is too short to wait.</summary>
    private bool Wait(long until, int maxMillis, int stepMillis)
    {
        int steps = maxMillis / stepMillis;
        for (int step = 0; step < steps; step++)
        {
            long written = Volatile.Read(ref _journalBytes);
            _unchangedMillis = written == _seenBytes ? Math.Min(_unchangedMillis + stepMillis, IdleMillis) : 0;
            _seenBytes = written;
            if (_unchangedMillis >= IdleMillis)
                return false;
            if (written >= until || _pace == BackgroundPace.Urgent)
                break;
            sleep(stepMillis);
        }
        return steps > 0;
    }
}
