namespace Quorate.Client.Core;

/// <summary>
/// Merges the <see cref="RowEvent"/> of one follow per partition into one sequence (keys.md §5). The existing rows of all partitions come
/// first. After them, a partition's events pass only up to the end of a complete version, so every state consists of whole versions.
/// </summary>
/// <param name="isResumed">Whether the follows resume from cursors, and list nothing.</param>
internal sealed class FollowMerge(int partitions, bool isResumed = false)
{
    private const int KeptBytes = 4 * 1024;

    private readonly ByteWriter[] _held = [.. Enumerable.Range(0, partitions).Select(static _ => new ByteWriter())];

    /// <summary>For each partition, the number of held bytes that form whole versions.</summary>
    private readonly int[] _whole = new int[partitions];

    private readonly bool[] _isListed = [.. Enumerable.Repeat(isResumed, partitions)];
    private int _listing = isResumed ? 0 : partitions;

    /// <summary>Gets the events that may be delivered. The caller clears it.</summary>
    public ByteWriter Output { get; } = new();

    /// <summary>Gets the number of partitions whose existing rows have all been added.</summary>
    public int Listed => _held.Length - _listing;

    /// <summary>Determines whether to take more events of a partition. Its changes stay there while others are being listed.</summary>
    public bool Wants(int partition) => !_isListed[partition] || _listing == 0;

    public void Add(int partition, ReadOnlySpan<byte> events)
    {
        for (var r = new ByteReader(events); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            bool isComplete = one.Kind == RowEventKind.Complete;
            if (_isListed[partition])
                Hold(partition, one);
            else if (isComplete)
                EndList(partition, one);
            else
                one.Write(Output);
        }
        if (_listing == 0)
            Release(partition);
    }

    private void Hold(int partition, in RowEvent change)
    {
        change.Write(_held[partition]);
        bool isWhole = change.Kind is not (RowEventKind.Present or RowEventKind.Removed);
        Mutants.Swap(Mutant.FollowShowsPartOfVersion, ref isWhole, true);
        if (isWhole)
            _whole[partition] = _held[partition].Length;
    }

    private void EndList(int partition, in RowEvent complete)
    {
        _isListed[partition] = true;
        bool isLast = --_listing == 0;
        Mutants.Swap(Mutant.FollowCompleteAfterOnePartition, ref isLast, true);
        if (!isLast)
            return;
        complete.Write(Output);
        for (int each = 0; each < _held.Length; each++)
            Release(each);
    }

    private void Release(int partition)
    {
        var held = _held[partition];
        Output.Bytes(held.Written[.._whole[partition]]);
        held.Consume(_whole[partition]);
        _whole[partition] = 0;
        if (held.Length == 0)
            held.Trim(KeptBytes);
    }
}
