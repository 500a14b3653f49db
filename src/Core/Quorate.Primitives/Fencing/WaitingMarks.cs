using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Fencing;

/// <summary>
/// Remembers the marks that a confirmed token could not raise because prepared transactions had locked them (primitives.md §4). No further
/// transaction may lock such a mark for a while, so that overlapping transactions cannot starve the new holder. Only the leader knows this.
/// It affects only which request goes first, so a hash collision or a change of leader is harmless.
/// </summary>
internal sealed class WaitingMarks
{
    /// <summary>How long a mark keeps its priority after its last attempt. Clients repeat a request within a second.</summary>
    public const long PriorityMillis = 3_000;

    /// <summary>Only abandoned marks accumulate. Those that still wait are added again by their next attempt.</summary>
    private const int MaxMarks = 4_096;

    private readonly Dictionary<ulong, long> _until = [];

    public void Add(ReadOnlySpan<byte> key, Rows asker)
    {
        if (_until.Count == MaxMarks)
            _until.Clear();
        _until[Hash64.Of(key, 0)] = asker.ClockMillis + PriorityMillis;
    }

    public bool Contains(ReadOnlySpan<byte> key, Rows asker) =>
        _until.Count > 0 && _until.TryGetValue(Hash64.Of(key, 0), out long until) && asker.ClockMillis < until;

    public void Remove(ReadOnlySpan<byte> key) => _until.Remove(Hash64.Of(key, 0));
}
