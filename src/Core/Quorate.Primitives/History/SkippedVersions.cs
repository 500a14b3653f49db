namespace Quorate.Primitives;

/// <summary>
/// Remembers the versions that a log has skipped at its new epochs. A client that has seen one of them has seen writes that were lost
/// (watches.md §5).
/// </summary>
internal sealed class SkippedVersions
{
    /// <summary>Above this number of ranges, the oldest two are joined, so that the versions between them count as skipped too.</summary>
    public const int MaxRanges = 1_024;

    private readonly List<(long After, long Before)> _ranges = [];

    /// <summary>Gets the ranges in ascending order. Both ends are exclusive.</summary>
    public IReadOnlyList<(long After, long Before)> Ranges => _ranges;

    public void Add(long after, long before)
    {
        _ranges.Add((after, before));
        if (_ranges.Count <= MaxRanges)
            return;
        _ranges[1] = (_ranges[0].After, _ranges[1].Before);
        _ranges.RemoveAt(0);
    }

    public bool Contains(long version)
    {
        for (int i = _ranges.Count - 1; i >= 0 && _ranges[i].Before > version; i--)
            if (_ranges[i].After < version)
                return true;
        return false;
    }

    public void Clear() => _ranges.Clear();
}
