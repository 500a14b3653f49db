namespace Quorate.Runtime.Sessions;

/// <summary>A request that waits in a <see cref="RequestRing"/>.</summary>
internal struct RequestSlot
{
    public int Offset;
    public int Length;

    /// <summary>The local connection that waits for the response, or null if there is none.</summary>
    public Frontends.SessionConnection? Connection;

    /// <summary>The frame that last carried the request to the leader or, if requests are ordered, its last proposal round.</summary>
    public long SentIn;

    /// <summary>The low 32 bits of the time at which a local client submitted the request, in microseconds.</summary>
    public uint SubmittedAt;

    public CommandKind Kind;
}

/// <summary>
/// A queue of consecutively numbered requests whose bytes share one circular buffer, so that a request allocates nothing. It holds a
/// member's window and the leader's queue for each stream (sessions.md §4.3).
/// </summary>
internal class RequestRing
{
    private const int InitialBytes = 16 * 1024;
    private const int InitialSlots = 256;
    private const int SlotBytes = 32;

    private byte[] _bytes = new byte[InitialBytes];
    private RequestSlot[] _slots = new RequestSlot[InitialSlots];
    private int _head;
    private int _tail; // of _bytes: live bytes are [head, tail) or, wrapped, [head, end) and [0, tail)
    private int _firstSlot;

    /// <summary>Gets the number of the oldest request, or the next number if the ring is empty.</summary>
    public long FirstNumber { get; private set; } = 1;

    public int Count { get; private set; }
    public long NextNumber => FirstNumber + Count;

    /// <summary>Gets the total size of the queued requests.</summary>
    public long Bytes { get; private set; }

    public ref RequestSlot this[long number] => ref _slots[(int)((_firstSlot + (number - FirstNumber)) & (_slots.Length - 1))];

    public ReadOnlySpan<byte> BytesOf(in RequestSlot slot) => _bytes.AsSpan(slot.Offset, slot.Length);

    public bool HasAttach()
    {
        for (long n = FirstNumber; n < NextNumber; n++)
            if (this[n].Kind == CommandKind.Attach)
                return true;
        return false;
    }

    public void SetFirstByte(in RequestSlot slot, byte value) => _bytes[slot.Offset] = value;

    /// <summary>Truncates a request to the specified length.</summary>
    public void Shorten(ref RequestSlot slot, int length)
    {
        Bytes -= slot.Length - length;
        slot.Length = length;
    }

    /// <summary>Removes all requests and continues numbering at <paramref name="next"/>.</summary>
    public void Reset(long next)
    {
        Array.Clear(_slots);
        FirstNumber = next;
        Count = 0;
        Bytes = 0;
        _head = _tail = _firstSlot = 0;
    }

    /// <summary>Adds a request and returns its number.</summary>
    public long Add(CommandKind kind, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, Frontends.SessionConnection? connection)
    {
        if (Count == _slots.Length)
            GrowSlots();
        int length = first.Length + second.Length;
        int offset = Allocate(length);
        first.CopyTo(_bytes.AsSpan(offset));
        second.CopyTo(_bytes.AsSpan(offset + first.Length));
        _slots[(_firstSlot + Count) & (_slots.Length - 1)] = new RequestSlot
        {
            Offset = offset,
            Length = length,
            Kind = kind,
            Connection = connection,
        };
        Count++;
        Bytes += length;
        return NextNumber - 1;
    }

    public void RemoveFirst()
    {
        ref var slot = ref _slots[_firstSlot];
        Bytes -= slot.Length;
        slot = default;
        _firstSlot = (_firstSlot + 1) & (_slots.Length - 1);
        FirstNumber++;
        Count--;
        if (Count == 0)
            _head = _tail = 0;
        else
            _head = _slots[_firstSlot].Offset;
    }

    /// <summary>Releases the buffers if they are empty and have grown beyond the specified size.</summary>
    public void Trim(int max)
    {
        if (Count > 0)
            return;
        if (_bytes.Length > Math.Max(max, InitialBytes))
            _bytes = new byte[InitialBytes];
        if (_slots.Length > Math.Max(max / SlotBytes, InitialSlots))
        {
            _slots = new RequestSlot[InitialSlots];
            _firstSlot = 0;
        }
    }

    private int Allocate(int length)
    {
        bool wrapped = Count > 0 && _tail <= _head;
        if (!wrapped && _bytes.Length - _tail >= length)
            return Take(_tail, length);
        if (!wrapped && _head > length)
            return Take(0, length);
        if (wrapped && _head - _tail > length)
            return Take(_tail, length);
        GrowBytes(length);
        return Take(_tail, length);
    }

    private int Take(int offset, int length)
    {
        _tail = offset + length;
        return offset;
    }

    private void GrowBytes(int length)
    {
        int size = _bytes.Length * 2;
        while (size < Bytes + length + 1)
            size *= 2;
        var grown = new byte[size];
        int at = 0;
        for (int i = 0; i < Count; i++)
        {
            ref var slot = ref _slots[(_firstSlot + i) & (_slots.Length - 1)];
            Buffer.BlockCopy(_bytes, slot.Offset, grown, at, slot.Length);
            slot.Offset = at;
            at += slot.Length;
        }
        _bytes = grown;
        _head = 0;
        _tail = at;
    }

    private void GrowSlots()
    {
        var grown = new RequestSlot[_slots.Length * 2];
        for (int i = 0; i < Count; i++)
            grown[i] = _slots[(_firstSlot + i) & (_slots.Length - 1)];
        _slots = grown;
        _firstSlot = 0;
    }
}
