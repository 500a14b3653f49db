namespace Quorate.ZooKeeper;

/// <summary>
/// Holds the replies of one connection that must follow late events or a long response (sessions.md §7.4, §7.5). It consists of bytes, and
/// of stops between them.
/// </summary>
internal sealed class DeferredOutput
{
    private const int StopBytes = 64;

    private readonly Queue<(long Offset, Stop Stop)> _stops = new();
    private readonly List<LongAnswer> _answers = [];
    private long _offset; // of the first byte in the buffer
    private int _moved;
    private long _lastEvents;

    /// <summary>A place at which the events below a number are written, and then a long response, if there is one.</summary>
    public readonly record struct Stop(long EventsBefore, LongAnswer? Answer);

    /// <summary>Gets the buffer to which replies are appended.</summary>
    public ByteWriter Buffer { get; } = new();

    public bool IsEmpty => Bytes == 0;

    public long Bytes => Buffer.Length - _moved + ((long)StopBytes * _stops.Count);

    /// <summary>Gets the long responses that are not complete.</summary>
    public IReadOnlyList<LongAnswer> Answers => _answers;

    /// <summary>Gets the stop that precedes all remaining bytes, or null.</summary>
    public Stop? NextStop => _stops.TryPeek(out var first) && first.Offset == _offset + _moved ? first.Stop : null;

    public void AddEvents(long before)
    {
        if (_stops.Count == 0 || _lastEvents != before)
            _stops.Enqueue((_offset + Buffer.Length, new(before, null)));
        _lastEvents = before;
    }

    public void Add(LongAnswer answer)
    {
        _stops.Enqueue((_offset + Buffer.Length, new(0, answer)));
        _answers.Add(answer);
    }

    public void RemoveStop()
    {
        if (_stops.Dequeue().Stop.Answer is not null)
            _answers.RemoveAt(0);
    }

    /// <summary>Moves bytes that precede the next stop to the output, and returns their number.</summary>
    public int Move(ByteWriter output, long max)
    {
        long end = _stops.TryPeek(out var first) ? first.Offset - _offset : Buffer.Length;
        int count = (int)Math.Min(max, end - _moved);
        output.Bytes(Buffer.Written.Slice(_moved, count));
        _moved += count;
        if (_moved > Buffer.Length / 2) // moving the rest only when it is the smaller half keeps the cost linear
        {
            Buffer.Consume(_moved);
            (_offset, _moved) = (_offset + _moved, 0);
        }
        if (Buffer.Length == 0)
            Buffer.Trim(ByteWriter.SmallBytes);
        return count;
    }
}
