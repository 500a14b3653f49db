using System.Numerics;

namespace Quorate.ZooKeeper;

/// <summary>Queues the events that one connection has yet to receive, as one bit each in the shared <see cref="EventBlock"/>s.</summary>
internal sealed class LateEvents
{
    private const int RunBytes = 48;

    private Run? _first;
    private Run? _last;

    private sealed class Run(EventBlock block)
    {
        public readonly EventBlock Block = block;
        public ulong Events;
        public Run? Next;
    }

    public bool IsEmpty => _first is null;

    /// <summary>Gets the size of the frames.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets the memory of the queue, without the frames.</summary>
    public long HeldBytes { get; private set; }

    /// <summary>Determines whether the first event has a lower number.</summary>
    public bool HasBefore(long number) => _first is { } run && run.Block.First + BitOperations.TrailingZeroCount(run.Events) < number;

    public void Add(EventBlock block, int index)
    {
        if (_last?.Block != block)
        {
            block.Hold();
            HeldBytes += RunBytes;
            _last = (_last is null ? ref _first : ref _last.Next) = new Run(block);
        }
        _last.Events |= 1UL << index;
        Bytes += block[index].Length;
    }

    /// <summary>Moves the first event to the output, and returns its size.</summary>
    public int WriteFirst(ByteWriter output)
    {
        var run = _first!;
        var frame = run.Block[BitOperations.TrailingZeroCount(run.Events)];
        output.Bytes(frame);
        Bytes -= frame.Length;
        run.Events &= run.Events - 1;
        if (run.Events == 0)
            RemoveFirstRun();
        return frame.Length;
    }

    public void Clear()
    {
        while (_first is not null)
            RemoveFirstRun();
        Bytes = 0;
    }

    private void RemoveFirstRun()
    {
        _first!.Block.Release();
        HeldBytes -= RunBytes;
        _first = _first.Next;
        if (_first is null)
            _last = null;
    }
}
