namespace Quorate.Client;

/// <summary>
/// Notices, without allocating, that calls of UpdateAsync in one client overlap on a key. It compares only hashes, which is enough: an
/// overlap that it misses shows as a conflict, and a false one opens a queue in which no other call waits.
/// </summary>
internal sealed class RunningUpdates
{
    private const int Slots = 256;

    private readonly int[] _slots = new int[Slots];

    public Registration Begin(int hash)
    {
        int slot = hash & (Slots - 1);
        int mark = hash | 1;
        int earlier = Interlocked.CompareExchange(ref _slots[slot], mark, 0);
        return new(earlier == 0 ? _slots : null, slot, earlier == mark);
    }

    public readonly struct Registration(int[]? slots, int slot, bool overlaps) : IDisposable
    {
        public bool Overlaps => overlaps;

        public void Dispose()
        {
            if (slots is not null)
                Volatile.Write(ref slots[slot], 0);
        }
    }
}
