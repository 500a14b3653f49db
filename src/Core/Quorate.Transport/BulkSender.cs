namespace Quorate.Transport;

/// <summary>The kinds of frame within a bulk transfer.</summary>
internal enum BulkStep : byte
{
    Begin = 1,
    Bytes = 2,
    End = 3,
    Abort = 4,
}

/// <summary>
/// Sends bulk transfers to one peer, one at a time. A chunk is added only while little else is unsent, so a heartbeat waits for at most one
/// chunk. Sending also pauses while the peer has much unread data (<see cref="Wire.LinkPace"/>) or the confirmation window is full, which
/// protects a receiver with a slow disk.
/// </summary>
internal sealed class BulkSender
{
    private readonly List<IBulkSource> _waiting = [];
    private IBulkSource? _current;
    private uint _number;
    private int _passed; // how many times in a row the oldest transfer was overtaken
    private long _offset;
    private long _confirmed;
    private bool _ended;

    public bool Idle => _current == null && _waiting.Count == 0;

    public void Add(IBulkSource source) => _waiting.Add(source);

    /// <summary>Adds at most one chunk. Returns the microseconds until the next poll, or Never.</summary>
    public long Poll(OutgoingLink link)
    {
        var connection = link.Connection!;
        while (_current == null)
        {
            if (_waiting.Count == 0)
                return Instant.Never;
            _current = TakeNext();
            if (_current.TryBegin())
                Begin(link);
            else
                Finish(false);
        }
        if (_ended)
            return Instant.Never;
        if (connection.Unsent >= LinkLimits.BulkBelowBytes || link.IsBusy)
            return LinkLimits.BulkRetryMicros;
        var source = _current!;
        if (_offset < source.Length)
        {
            if (_offset - _confirmed >= LinkLimits.BulkWindowBytes)
                return LinkLimits.BulkRetryMicros;
            if (!Chunk(link, source, out bool later))
                return later ? LinkLimits.BulkRetryMicros : LinkLimits.BulkPaceMicros;
        }
        if (_offset == source.Length)
        {
            SendEmpty(link, BulkStep.End);
            _ended = true;
            return Instant.Never;
        }
        return LinkLimits.BulkPaceMicros;
    }

    /// <summary>Handles the receiver's confirmation, or returns false if it is impossible.</summary>
    public bool Confirmed(uint number, long received, bool whole)
    {
        if (_current == null || number != _number)
            return true; // the transfer has since been aborted
        if (received < _confirmed || received > _offset || (whole && !_ended))
            return false;
        _confirmed = received;
        if (whole)
            Finish(true);
        return true;
    }

    /// <summary>
    /// Fails all current and queued transfers, because a direction of the link broke and confirmations may be lost.
    /// <paramref name="link"/> is the outgoing link, if it is still established.
    /// </summary>
    public void Fail(OutgoingLink? link)
    {
        int waiting = _waiting.Count;
        if (_current != null && link != null)
            SendEmpty(link, BulkStep.Abort);
        if (_current != null)
            Finish(false);
        for (int i = 0; i < waiting; i++)
        {
            var source = _waiting[0];
            _waiting.RemoveAt(0);
            source.Done(false);
        }
    }

    /// <summary>Prefers transfers that clients are waiting for, without starving the others (partitions.md §5).</summary>
    private IBulkSource TakeNext()
    {
        int at = _passed < Limits.MaxConsecutivePriorityTurns ? Math.Max(0, _waiting.FindIndex(static source => source.HasPriority)) : 0;
        Mutants.Swap(Mutant.SnapshotsAsTheyCame, ref at, 0);
        _passed = at == 0 ? 0 : _passed + 1;
        var next = _waiting[at];
        _waiting.RemoveAt(at);
        return next;
    }

    private void Begin(OutgoingLink link)
    {
        _number++;
        _offset = _confirmed = 0;
        _ended = false;
        Invariant.That(_current!.Header.Length <= 64 * 1024, "BulkHeaderFits");
        var output = link.Connection!.Output;
        int start = Start(output, BulkStep.Begin);
        output.Int64(_current.Length);
        output.Sized(_current.Header);
        link.End(start);
        link.Connection.Flush();
    }

    /// <summary>Sends one chunk. Returns false if the source has no data yet, or if it failed, which aborts the transfer.</summary>
    private bool Chunk(OutgoingLink link, IBulkSource source, out bool later)
    {
        var output = link.Connection!.Output;
        int start = Start(output, BulkStep.Bytes);
        output.Int64(_offset);
        int wanted = (int)Math.Min(link.Pace.PieceBytes, source.Length - _offset);
        int head = output.Length;
        int read = source.Read(_offset, output.Take(wanted));
        later = read == 0;
        if (later)
        {
            output.Length = start;
            return false;
        }
        if (read < 0 || read > wanted)
        {
            output.Length = start;
            SendEmpty(link, BulkStep.Abort);
            Finish(false);
            return false;
        }
        output.Length = head + read;
        link.End(start);
        link.Connection.Flush();
        _offset += read;
        return true;
    }

    private void SendEmpty(OutgoingLink link, BulkStep step)
    {
        link.End(Start(link.Connection!.Output, step));
        link.Connection.Flush();
    }

    private int Start(ByteWriter output, BulkStep step)
    {
        int start = Frame.Begin(output, FrameKind.Bulk);
        output.Byte((byte)step);
        output.UInt32(_number);
        return start;
    }

    private void Finish(bool delivered)
    {
        var source = _current!;
        _current = null;
        source.Done(delivered);
    }
}
