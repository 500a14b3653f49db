namespace Quorate.Client.Assignments;

/// <summary>Derives the state of an instance from the failures of its keys (assignments.md §3). Times are in milliseconds.</summary>
internal sealed class InstanceHealth
{
    /// <summary>How long a run must last to prove that its key works. It exceeds the default timeout of HTTP calls.</summary>
    public const long StableMillis = 120_000;

    /// <summary>The number of times that most keys must fail before the instance is failing.</summary>
    private const int Strikes = 3;

    /// <summary>How long an instance rests before it can be failing. The others notice a shared outage in that time.</summary>
    private const long NoticeMillis = 5_000;

    private const long MinRestMillis = 10_000;
    private const long FailingMillis = 3_000;
    private const long MaxExclusionMillis = 600_000;

    private int _strikes;
    private long _struckAt = long.MinValue;
    private long _restingSince;
    private long _restingUntil = long.MinValue;
    private long _failingUntil = long.MinValue;
    private long _exclusionMillis;

    /// <summary>Gets the delay before a key starts again after this number of consecutive failures.</summary>
    public static long BackoffAfter(int failures) => Math.Min(100L << Math.Min(failures - 1, 9), 30_000);

    public AssignmentInstanceState StateAt(long now, bool hasKeys) =>
        now < _failingUntil + (hasKeys ? 0 : _exclusionMillis) ? AssignmentInstanceState.Failing
        : now < _restingUntil ? AssignmentInstanceState.Resting
        : AssignmentInstanceState.Healthy;

    public void OnMostKeysFailed(long now)
    {
        _strikes = now < _struckAt + StableMillis ? _strikes + 1 : 1;
        if (now >= _restingUntil)
            _restingSince = now;
        long interval = _strikes == 1 ? 0 : now - _struckAt;
        // The rest lasts until the next retries of an outage. One round of retries can cause two strikes, so it is never shortened.
        _restingUntil = Math.Max(_restingUntil, now + Math.Clamp(3 * interval, MinRestMillis, StableMillis));
        _struckAt = now;
        bool isNoticed = now >= _restingSince + NoticeMillis;
        Mutants.Swap(Mutant.InstanceFailsBeforeOthersNotice, ref isNoticed, true);
        if (_strikes < Strikes || !isNoticed)
            return;
        if (_failingUntil <= _restingSince)
            _exclusionMillis = Math.Clamp(2 * _exclusionMillis, StableMillis, MaxExclusionMillis);
        _failingUntil = now + FailingMillis;
    }

    public void OnMostKeysStable() => _exclusionMillis = 0;
}
