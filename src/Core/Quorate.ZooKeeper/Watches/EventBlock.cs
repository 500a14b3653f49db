using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Holds the frames of consecutive events once for all clients that receive them late. Its memory counts as unread output until the last
/// holder has released it.
/// </summary>
internal sealed class EventBlock(OutputBacklog backlog)
{
    private const int MaxEvents = 64,
        MaxBytes = 16 * 1024,
        EmptyBytes = 512;

    private readonly ByteWriter _frames = new();
    private readonly int[] _offsets = new int[MaxEvents + 1];
    private int _count;
    private int _holders;

    /// <summary>Gets the number of the first event.</summary>
    public long First { get; private set; }

    /// <summary>Gets whether another event fits. A block that has no holder starts again.</summary>
    public bool HasSpace => _holders == 0 || (_count < MaxEvents && _frames.Length < MaxBytes);

    public ReadOnlySpan<byte> this[int index] => _frames.Written[_offsets[index].._offsets[index + 1]];

    /// <summary>Adds the next event, holds the block for it, and returns its index.</summary>
    public int Add(long number, ReadOnlySpan<byte> frame)
    {
        if (_holders++ == 0)
        {
            First = number;
            backlog.SharedBytes += EmptyBytes;
        }
        _frames.Bytes(frame);
        _offsets[++_count] = _frames.Length;
        backlog.SharedBytes += frame.Length;
        return _count - 1;
    }

    public void Hold() => _holders++;

    public void Release()
    {
        if (--_holders > 0)
            return;
        backlog.SharedBytes -= EmptyBytes + _frames.Length;
        _count = 0;
        _frames.Clear();
        _frames.Trim(2 * MaxBytes);
    }
}
