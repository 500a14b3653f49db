namespace Quorate.Transport;

/// <summary>Receives one peer's bulk transfer, and tracks how much of it must be confirmed.</summary>
internal sealed class BulkReceiver
{
    private uint _number;
    private long _length;
    private long _received;
    private long _confirmed;
    private bool _active;
    private bool _wholeDue;

    /// <summary>Gets whether a confirmation should be sent as soon as the handler's backlog allows.</summary>
    public bool ConfirmDue => _wholeDue || (_active && _received - _confirmed >= LinkLimits.BulkConfirmBytes);

    /// <summary>Gets whether a completed transfer awaits its confirmation, which is sent regardless of the backlog.</summary>
    public bool WholeDue => _wholeDue;

    /// <summary>Handles a frame, or returns false if it is malformed or out of sequence.</summary>
    public bool Take(Sender from, ReadOnlySpan<byte> body, IMeshHandler handler)
    {
        var reader = new ByteReader(body);
        var step = (BulkStep)reader.Byte();
        uint number = reader.UInt32();
        if (reader.Failed)
            return false;
        if (step == BulkStep.Begin)
            return Begin(from, number, ref reader, handler);
        if (!_active || number != _number)
            return step == BulkStep.Abort; // the transfer ended before the sender aborted it
        switch (step)
        {
            case BulkStep.Bytes:
                long offset = reader.Int64();
                var bytes = reader.Bytes(reader.Remaining);
                if (reader.Failed || offset != _received || bytes.Length > _length - _received || bytes.Length == 0)
                    return false;
                _received += bytes.Length;
                handler.OnBulkBytes(from, bytes);
                return true;
            case BulkStep.End:
                if (_received != _length || !reader.AtEnd)
                    return false;
                _active = false;
                _wholeDue = true;
                handler.OnBulkEnd(from, true);
                return true;
            case BulkStep.Abort:
                _active = false;
                handler.OnBulkEnd(from, false);
                return true;
            default:
                return false;
        }
    }

    public void Confirm(OutgoingLink link)
    {
        var output = link.Connection!.Output;
        int start = Frame.Begin(output, FrameKind.BulkConfirm);
        output.UInt32(_number);
        output.Int64(_received);
        output.Bool(_wholeDue);
        link.End(start);
        link.Connection.Flush();
        _confirmed = _received;
        _wholeDue = false;
    }

    /// <summary>Aborts the transfer because its link was closed.</summary>
    public void BreakOff(Sender from, IMeshHandler handler)
    {
        _wholeDue = false;
        if (!_active)
            return;
        _active = false;
        handler.OnBulkEnd(from, false);
    }

    private bool Begin(Sender from, uint number, ref ByteReader reader, IMeshHandler handler)
    {
        long length = reader.Int64();
        var header = reader.Sized();
        if (reader.Failed || length < 0 || _active)
            return false;
        _active = true;
        _wholeDue = false;
        _number = number;
        _length = length;
        _received = _confirmed = 0;
        handler.OnBulkBegin(from, header, length);
        return true;
    }
}
