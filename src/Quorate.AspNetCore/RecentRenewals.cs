using Quorate.Client;

namespace Quorate.AspNetCore;

/// <summary>When this instance has started entries' sliding times anew. What it has forgotten is only renewed once more.</summary>
internal sealed class RecentRenewals
{
    private const int Most = 10_000;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _at = [];

    public bool IsDue(string key, long graceMillis)
    {
        lock (_gate) return !_at.TryGetValue(key, out long at) || ClientClock.Micros() - at >= graceMillis * 1000;
    }

    /// <param name="askedAt">Of the client's clock, before the members were asked: what they count begins no earlier.</param>
    public void Add(string key, long askedAt)
    {
        lock (_gate)
        {
            if (_at.Count >= Most) _at.Clear();
            _at[key] = askedAt;
        }
    }
}
