using System.Globalization;

namespace Quorate.Runtime.Memory;

/// <summary>Reports in the log and the status that the member's partitions have more interests than their limit (memory.md §5).</summary>
internal sealed class InterestWarning(Member member)
{
    private const long LogIntervalMicros = 600_000_000;

    private long _logAt;
    private bool _isExceeded;

    /// <summary>Gets the warning, or null within the limit.</summary>
    public string? Text =>
        !_isExceeded
            ? null
            : string.Create(
                CultureInfo.InvariantCulture,
                $"more than {member.Options.Memory.WatchInterests:N0} primitives were watched recently, "
            ) + "so a watch that is resumed later may report a gap: watch fewer primitives or raise memoryBudget";

    public void OnCounted(long interests)
    {
        _isExceeded = interests > member.Options.Memory.WatchInterests;
        if (!_isExceeded || member.Now.Micros < _logAt)
            return;
        _logAt = member.Now.Micros + LogIntervalMicros;
        member.Notes.Log(LogEvent.WatchesDisplaced, 2, Text!);
    }
}
