using System.Globalization;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Memory;

/// <summary>Reports in the log and the status that the member's partitions have more interests than their limit (memory.md §5).</summary>
internal sealed class InterestWarning(long limit, TurnTime time, IEventLog eventLog)
{
    private const long LogIntervalMicros = 600_000_000;

    private long _logAt;
    private bool _isExceeded;

    /// <summary>Gets the warning, or null within the limit.</summary>
    public string? Text =>
        !_isExceeded
            ? null
            : string.Create(CultureInfo.InvariantCulture, $"more than {limit:N0} primitives were watched recently, ")
                + "so a watch that is resumed later may report a gap: watch fewer primitives or raise memoryBudget";

    public void OnCounted(long interests)
    {
        _isExceeded = interests > limit;
        if (!_isExceeded || time.Now.Micros < _logAt)
            return;
        _logAt = time.Now.Micros + LogIntervalMicros;
        eventLog.Log(LogEvent.WatchesDisplaced, Severity.Warning, Text!);
    }
}
