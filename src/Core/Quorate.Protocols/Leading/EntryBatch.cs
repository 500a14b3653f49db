namespace Quorate.Protocols.Leading;

/// <summary>A reusable buffer for the entries of one log write. It is empty between steps, so a forked core gets a new one.</summary>
internal sealed class EntryBatch
{
    private Entry[] _entries = [];
    private int _count;

    public ReadOnlySpan<Entry> Entries => _entries.AsSpan(0, _count);

    public void Add(in Entry entry)
    {
        if (_count == _entries.Length)
            Array.Resize(ref _entries, Math.Max(64, _count * 2));
        _entries[_count++] = entry;
    }

    /// <summary>Appends the batch to the log at <paramref name="first"/> and empties it. Returns the pending write.</summary>
    public WriteSpan PersistAppend(long first, ulong term, Outbox outbox)
    {
        var span = new WriteSpan(first, first + _count - 1, outbox.PersistAppend(first, term, Entries));
        Clear();
        return span;
    }

    public void Clear()
    {
        Array.Clear(_entries, 0, _count);
        _count = 0;
    }
}
