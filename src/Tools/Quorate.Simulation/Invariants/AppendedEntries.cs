namespace Quorate.Simulation.Invariants;

/// <summary>Every entry that any replica ever appended, by index and term. The global invariant checkers use it for log matching.</summary>
internal sealed class AppendedEntries
{
    public readonly record struct Written(ulong Term, ulong PrevTerm, EntryKind Kind, uint Checksum);

    private List<Written> _first = []; // by index: the entry that was appended there first
    private Dictionary<(long Index, ulong Term), Written> _others = [];

    public AppendedEntries Copy() => new() { _first = [.. _first], _others = new(_others) };

    /// <summary>Records an entry. Returns false if a different entry was appended with the same index and term.</summary>
    public bool Add(long index, ulong term, ulong prevTerm, EntryKind kind, uint checksum)
    {
        var entry = new Written(term, prevTerm, kind, checksum);
        while (_first.Count <= index)
            _first.Add(default);
        if (_first[(int)index].Term == 0)
            _first[(int)index] = entry;
        else if (_first[(int)index].Term != term)
            _others.TryAdd((index, term), entry);
        return At(index, term) == entry;
    }

    /// <summary>Returns the entry with this index and term, or the default value.</summary>
    public Written At(long index, ulong term)
    {
        var entry = index < _first.Count ? _first[(int)index] : default;
        return entry.Term == term ? entry : _others.GetValueOrDefault((index, term));
    }
}
