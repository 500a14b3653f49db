namespace Quorate.Storage.FileSystem;

/// <summary>
/// Slows snapshots and the preparation of segments, so that clients keep most of the processor and the disk (backup.md §4). The work still
/// advances twice as fast as the journal, and at full speed while the journal is idle.
/// </summary>
/// <param name="sleep">Blocks the calling thread for a number of milliseconds.</param>
internal sealed class BackgroundThrottle(Action<int> sleep)
{
    private const int StepMillis = 5, BytesPerMilli = 16 * 1024, IdleSteps = 10;

    private volatile bool _isActive;
    private long _journalBytes, _seenBytes;
    private int _unchangedSteps;

    /// <summary>Reports the state of the member. The event loop calls it in each turn.</summary>
    public void Update(bool isActive, long journalBytes)
    {
        _isActive = isActive;
        Volatile.Write(ref _journalBytes, journalBytes);
    }

    /// <inheritdoc cref="IDisk.Throttle"/>
    public bool Pause(int bytes)
    {
        long until = Volatile.Read(ref _journalBytes) + bytes / 2;
        for (int steps = bytes / BytesPerMilli / StepMillis; steps > 0 && _isActive; steps--)
        {
            long written = Volatile.Read(ref _journalBytes);
            _unchangedSteps = written == _seenBytes ? _unchangedSteps + 1 : 0;
            _seenBytes = written;
            if (_unchangedSteps >= IdleSteps) return false;
            if (written >= until) break;
            sleep(StepMillis);
        }
        return _isActive;
    }
}
