using Quorate.Wire.Platform;

namespace Quorate.AspNetCore;

/// <summary>Records when this instance last renewed each entry's sliding expiration. Forgetting an entry costs one extra renewal.</summary>
internal sealed class RecentRenewals
{
    private const int MaxEntries = 10_000;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _at = [];

    public bool IsDue(string key, long graceMillis)
    {
        lock (_gate)
            return !_at.TryGetValue(key, out long at) || BootClock.Micros() - at >= graceMillis * 1000;
    }

    /// <param name="askedAt">The client's time before the request. The members' timer starts no earlier.</param>
    public void Add(string key, long askedAt)
    {
        lock (_gate)
        {
            if (_at.Count >= MaxEntries)
                _at.Clear();
            _at[key] = askedAt;
        }
    }
}
