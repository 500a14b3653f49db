using System.Collections.Concurrent;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>
/// Keeps a broken instance from using up the attempts of an occurrence. After a failure, an instance leaves the job to the others until the
/// retry is past, or until all of them have failed after it.
/// </summary>
internal sealed class JobFailures(JobInstance instance)
{
    private const double MarginMillis = 10_000;
    private const double MaxRetryMillis = 600_000;

    /// <summary>Fewer failures of one-off jobs in a row are more likely caused by their arguments than by the instance.</summary>
    private const int MinOneOffFailures = 3;

    /// <summary>The interval at which a waiting worker notices that the other instances have stopped.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    private readonly QuorateMap<string, byte[]> _map = instance.Store.Failures.WithTimeout(JobStore.CallTimeout);
    private readonly ConcurrentDictionary<string, (long Number, long Until)> _own = new();
    private readonly ConcurrentDictionary<string, long> _failuresInRow = new();
    private readonly ChangeSignal _changed = new();
    private volatile IReadOnlyDictionary<string, byte[]>? _all;

    public async Task FollowAsync(CancellationToken stopping)
    {
        await foreach (var all in _map.FollowAsync(stopping).ConfigureAwait(false))
        {
            _all = all;
            _changed.Raise();
            instance.Problems.Recovered(this);
        }
    }

    public async Task WaitForTurnAsync(string job, CancellationToken stopping)
    {
        for (var changed = _changed.Next; MustYield(job); changed = _changed.Next)
        {
            await TimeLimit.WaitAsync(changed, s_pollInterval, stopping).ConfigureAwait(false);
            stopping.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Publishes the outcome of an attempt. A failure that cannot be published has no effect, or all instances might wait.</summary>
    public async Task RecordAsync(JobDefinition job, int attempt, bool hasFailed, CancellationToken stopping)
    {
        long inRow = hasFailed ? _failuresInRow.AddOrUpdate(job.Name, 1, static (_, count) => count + 1) : _failuresInRow[job.Name] = 0;
        if (!instance.Number.IsCompleted || (job.OneOff is not null && inRow is > 0 and < MinOneOffFailures))
            return;
        string key = KeyOf(job.Name, await instance.Number.ConfigureAwait(false));
        if (hasFailed)
        {
            // A one-off job may fail because of its arguments, which must not keep this instance from the others for minutes.
            double retry = job.OneOff is null ? Math.ScaleB(job.Options.RetryDelay.TotalMilliseconds, attempt - 1) : 0;
            double millis = Math.Min(retry, MaxRetryMillis) + MarginMillis;
            long number = await instance.Store.Numbers.AddAsync(1, stopping).ConfigureAwait(false);
            await _map.SetAsync(key, Int64Bytes.Of(number), TimeSpan.FromMilliseconds(millis), stopping).ConfigureAwait(false);
            _own[job.Name] = (number, Environment.TickCount64 + (long)millis);
        }
        else if (_own.TryRemove(job.Name, out _))
            await _map.RemoveAsync(key, stopping).ConfigureAwait(false);
    }

    private static string KeyOf(string job, long instance) => FormattableString.Invariant($"{instance}:{job}");

    private bool MustYield(string job) =>
        _own.TryGetValue(job, out var own)
        && Environment.TickCount64 < own.Until
        && instance.Others?.With(job).Any(other => Int64Bytes.Read(_all?.GetValueOrDefault(KeyOf(job, other.Instance))) < own.Number)
            == true;
}
