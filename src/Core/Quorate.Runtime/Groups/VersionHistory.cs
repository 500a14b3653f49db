namespace Quorate.Runtime.Groups;

/// <summary>Remembers which version a partition had applied <paramref name="ageMicros"/> ago, which bounds the age of its rows.</summary>
internal sealed class VersionHistory(long ageMicros)
{
    private readonly Queue<(long Micros, long Version)> _recent = new();

    /// <summary>Gets the newest recorded version that is old enough, or 0 if there is none.</summary>
    public long Old { get; private set; }

    public void Record(Instant now, long version)
    {
        _recent.Enqueue((now.Micros, version));
        while (now.Micros - _recent.Peek().Micros >= ageMicros)
            Old = _recent.Dequeue().Version;
    }
}
