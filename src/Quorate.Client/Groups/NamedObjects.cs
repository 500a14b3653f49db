using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>
/// Keeps one object per name for as long as anything refers to it. As more names are added, it lets the garbage collector have the objects
/// that are not needed. Thread-safe.
/// </summary>
/// <param name="isNeeded">Determines whether an object must be kept even if the application does not refer to it.</param>
internal sealed class NamedObjects<T>(StringComparer comparer, Func<string, T> create, Predicate<T> isNeeded)
    where T : class
{
    private const int MinAddsPerSweep = 16;

    private readonly ConcurrentDictionary<string, Entry> _entries = new(comparer);
    private int _addsUntilSweep = MinAddsPerSweep;

    public IEnumerable<T> All => _entries.Values.Select(static entry => entry.Target).OfType<T>();

    public T Get(string name)
    {
        if (_entries.TryGetValue(name, out var known) && known.Kept is { } kept)
            return kept;
        lock (_entries)
        {
            if (_entries.TryGetValue(name, out known) && known.Target is { } alive)
                return known.Kept = alive;
            if (--_addsUntilSweep <= 0)
                Sweep();
            var created = create(name);
            _entries[name] = new Entry(created);
            return created;
        }
    }

    private void Sweep()
    {
        foreach (var (name, entry) in _entries)
        {
            if (entry.Target is { } alive)
                entry.Kept = isNeeded(alive) ? alive : null;
            else
                _entries.TryRemove(name, out _);
        }
        _addsUntilSweep = MinAddsPerSweep + _entries.Count / 8;
    }

    private sealed class Entry(T value)
    {
        private readonly WeakReference<T> _weak = new(value);

        public T? Kept { get; set; } = value;

        public T? Target => _weak.TryGetTarget(out var alive) ? alive : null;
    }
}
