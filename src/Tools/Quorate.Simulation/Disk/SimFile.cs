namespace Quorate.Simulation;

/// <summary>
/// A file on the simulated disk: its visible contents, its durable contents, and the unsynced writes between them. Both versions share
/// equal pages and unwritten pages read as zeros, so a write costs one copy and a sync costs none.
/// </summary>
internal sealed class SimFile
{
    private const int SectorBytes = 512,
        PageBytes = SimPage.Bytes;

    // An entry without bytes changes the length; a misdirected write keeps its own data in Astray.
    private readonly List<(long Offset, int Bytes, long Length, byte[]? Astray)> _unsynced = [];

    // The previous contents of pages that several unsynced writes changed.
    private readonly List<(int Write, int Page, SimPage? Held)> _older = [];
    private SimPage? _free;
    private SimPage?[] _seen = [],
        _device = []; // a null page reads as zeros
    private int[] _touchedIn = []; // the epoch of the last write to the page
    private int _epoch = 1; // incremented at each sync
    private bool _apart; // whether a clean page differs from the device, after a failed sync or a stray write
    private bool _shrunk; // whether an unsynced change shortened the file

    public long Length { get; private set; }
    public long DurableLength { get; private set; }
    public bool HasUnsynced => _unsynced.Count > 0;

    /// <summary>4 KiB blocks that cannot be read (EIO).</summary>
    public List<long> Unreadable { get; } = [];

    public int Read(long offset, Span<byte> into, bool pastCache)
    {
        // A direct read sees the device. As with O_DIRECT, dirty pages are written back first, so it also sees those.
        if (pastCache && !HasUnsynced)
            return Copy(_device, DurableLength, offset, into);
        return Copy(_seen, Length, offset, into);
    }

    /// <summary>
    /// Writes bytes that readers see at <paramref name="offset"/>. The device stores them at <paramref name="landsAt"/>, which is the same
    /// offset on a healthy disk and negative for a dropped write.
    /// </summary>
    public void Write(long offset, ReadOnlySpan<byte> bytes, long landsAt)
    {
        if (bytes.IsEmpty)
            return;
        long end = offset + bytes.Length;
        Change(offset, end, bytes);
        Length = Math.Max(Length, end);
        // The device remaps a bad block when it is overwritten.
        if (Unreadable.Count > 0)
            Unreadable.RemoveAll(b => b >= offset && b + Limits.BlockBytes <= end);
        if (landsAt != offset)
            _apart = true;
        if (landsAt < 0)
            _unsynced.Add((0, 0, Length, null));
        else
            _unsynced.Add((landsAt, bytes.Length, 0, landsAt == offset ? null : bytes.ToArray()));
    }

    /// <summary>Replaces bytes both on the device and in the page cache.</summary>
    public void Overwrite(long offset, ReadOnlySpan<byte> bytes)
    {
        Reach((int)((offset + bytes.Length + PageBytes - 1) / PageBytes));
        for (int done = 0; done < bytes.Length; )
        {
            int page = (int)((offset + done) / PageBytes),
                from = (int)((offset + done) % PageBytes),
                count = Math.Min(PageBytes - from, bytes.Length - done);
            bool shared = ReferenceEquals(_seen[page], _device[page]);
            OwnedDevice(page).Write(from, bytes.Slice(done, count));
            if (shared)
                _seen[page] = _device[page];
            else
                (_seen[page] ??= new SimPage()).Write(from, bytes.Slice(done, count));
            done += count;
        }
    }

    public void SetLength(long length)
    {
        if (length < Length)
        {
            Change(length, Length, default);
            _shrunk = true;
        }
        Length = length;
        _unsynced.Add((0, 0, length, null));
    }

    public void Sync()
    {
        for (int i = 0; i < _unsynced.Count; i++)
        {
            var (offset, bytes, length, _) = _unsynced[i];
            if (bytes == 0)
                SetDurableLength(length);
            else if (_apart || _shrunk)
                Apply(i, offset, bytes);
            else
                Share(offset, offset + bytes);
        }
        Forget();
    }

    /// <summary>
    /// Fails a sync: only some data reaches the device, but all pages are marked clean, so no later sync writes them (raft.md §15.2).
    /// Returns whether any data was lost.
    /// </summary>
    public bool FailSync(ref Prng chance)
    {
        bool lost = Lose(ref chance).Lost;
        _apart |= lost;
        return lost;
    }

    /// <summary>Keeps a random subset of the unsynced sectors. Returns whether any were lost, and whether a write was torn.</summary>
    public (bool Lost, bool Torn) CutPower(ref Prng chance)
    {
        var what = Lose(ref chance);
        Length = DurableLength;
        Array.Copy(_device, _seen, _device.Length);
        _apart = false;
        return what;
    }

    /// <summary>Flips a bit. Returns false if the offset is beyond the end of the file.</summary>
    public bool Flip(long offset, int bit)
    {
        int page = (int)(offset / PageBytes),
            at = (int)(offset % PageBytes);
        Reach(page + 1);
        bool shared = ReferenceEquals(_seen[page], _device[page]);
        byte mask = (byte)(1 << bit);
        if (offset < DurableLength)
            OwnedDevice(page).Flip(at, mask);
        if (offset >= Length)
            return false;
        if (shared && offset < DurableLength)
            _seen[page] = _device[page];
        else
            (_seen[page] = NewPage(_seen[page])).Flip(at, mask);
        return true;
    }

    private (bool Lost, bool Torn) Lose(ref Prng chance)
    {
        double keep = chance.Below(4) switch
        {
            0 => 0,
            1 => 1,
            2 => 0.5,
            _ => 0.05 + 0.9 * chance.Below(1000) / 1000,
        };
        bool lost = false,
            torn = false;
        for (int i = 0; i < _unsynced.Count; i++)
        {
            var (offset, bytes, length, _) = _unsynced[i];
            if (bytes == 0)
            {
                if (chance.Chance(keep))
                    SetDurableLength(length);
                else
                    lost = true;
                continue;
            }
            int kept = 0,
                gone = 0;
            for (long at = 0; at < bytes; )
            {
                int piece = (int)Math.Min(bytes - at, SectorBytes - (offset + at) % SectorBytes);
                if (chance.Chance(keep))
                {
                    Apply(i, offset + at, piece);
                    kept++;
                }
                else
                    gone++;
                at += piece;
            }
            lost |= gone > 0;
            torn |= gone > 0 && kept > 0;
        }
        Forget();
        return (lost, torn);
    }

    private void Forget()
    {
        foreach (var (_, _, held) in _older)
            if (held is not null)
                Recycle(held);
        _older.Clear();
        _unsynced.Clear();
        _shrunk = false;
        _epoch++;
    }

    /// <summary>
    /// Changes the visible bytes, to zeros if <paramref name="bytes"/> is empty. It keeps the old contents that a power failure could
    /// restore.
    /// </summary>
    private void Change(long offset, long end, ReadOnlySpan<byte> bytes)
    {
        Reach((int)((end + PageBytes - 1) / PageBytes));
        for (long at = offset; at < end; )
        {
            int page = (int)(at / PageBytes),
                from = (int)(at % PageBytes),
                count = (int)Math.Min(PageBytes - from, end - at);
            var piece = bytes.IsEmpty ? default : bytes.Slice((int)(at - offset), count);
            var before = _seen[page];
            bool again = _touchedIn[page] == _epoch;
            if (again)
                _older.Add((_unsynced.Count, page, before));
            _touchedIn[page] = _epoch;
            at += count;
            if (count == PageBytes && piece.IndexOfAnyExcept((byte)0) < 0)
            {
                _seen[page] = null;
                continue;
            }
            var target =
                before is null || again || ReferenceEquals(before, _device[page])
                    ? _seen[page] = NewPage(count == PageBytes ? null : before)
                    : before;
            if (piece.IsEmpty)
                target.Clear(from, count);
            else
                target.Write(from, piece);
        }
    }

    /// <summary>Copies a range of an unsynced write to the device.</summary>
    private void Apply(int write, long offset, int bytes)
    {
        Reach((int)((offset + bytes + PageBytes - 1) / PageBytes)); // a misdirected write may extend the file
        for (long at = offset; at < offset + bytes; )
        {
            int page = (int)(at / PageBytes),
                from = (int)(at % PageBytes),
                count = (int)Math.Min(PageBytes - from, offset + bytes - at);
            if (_unsynced[write].Astray is { } astray)
            {
                OwnedDevice(page).Write(from, astray.AsSpan((int)(at - _unsynced[write].Offset), count));
                at += count;
                continue;
            }
            at += count;
            var source = AsOf(write, page);
            if (source is null && _device[page] is null)
                continue;
            var target = OwnedDevice(page);
            if (source is null)
                target.Clear(from, count);
            else
                target.Write(from, count, source);
        }
        DurableLength = Math.Max(DurableLength, offset + bytes);
    }

    // Returns the contents of a page immediately after the given write.
    private SimPage? AsOf(int write, int page)
    {
        foreach (var (later, p, held) in _older)
            if (p == page && later > write)
                return held;
        return _seen[page];
    }

    /// <summary>Makes a range durable by sharing its visible pages with the device.</summary>
    private void Share(long offset, long end)
    {
        for (int page = (int)(offset / PageBytes); (long)page * PageBytes < end; page++)
        {
            var old = _device[page];
            if (ReferenceEquals(old, _seen[page]))
                continue;
            if (old is not null)
                Recycle(old);
            _device[page] = _seen[page];
        }
        DurableLength = Math.Max(DurableLength, end);
    }

    private void SetDurableLength(long length)
    {
        for (long at = length; at < DurableLength; )
        {
            int page = (int)(at / PageBytes),
                from = (int)(at % PageBytes),
                count = (int)Math.Min(PageBytes - from, DurableLength - at);
            if (_device[page] is not null)
                OwnedDevice(page).Clear(from, count);
            at += count;
        }
        DurableLength = length;
    }

    /// <summary>Returns the device's page, after copying it if readers share it.</summary>
    private SimPage OwnedDevice(int page)
    {
        var own = _device[page];
        if (own is null || ReferenceEquals(own, _seen[page]))
            own = _device[page] = NewPage(own);
        return own;
    }

    private SimPage NewPage(SimPage? like)
    {
        var page = _free;
        if (page is null)
            page = new SimPage();
        else
            (_free, page.NextFree) = (page.NextFree, null);
        page.Be(like);
        return page;
    }

    private void Recycle(SimPage page)
    {
        page.NextFree = _free;
        _free = page;
    }

    private void Reach(int pages)
    {
        if (pages <= _seen.Length)
            return;
        int room = Math.Max(pages, Math.Min(_seen.Length * 2, 16 * 1024));
        Array.Resize(ref _seen, room);
        Array.Resize(ref _device, room);
        Array.Resize(ref _touchedIn, room);
    }

    private static int Copy(SimPage?[] from, long length, long offset, Span<byte> into)
    {
        int count = (int)Math.Max(0, Math.Min(into.Length, length - offset));
        for (int done = 0; done < count; )
        {
            int page = (int)((offset + done) / PageBytes),
                at = (int)((offset + done) % PageBytes),
                piece = Math.Min(PageBytes - at, count - done);
            if (page < from.Length && from[page] is { } held)
                held.Read(at, into.Slice(done, piece));
            else
                into.Slice(done, piece).Clear();
            done += piece;
        }
        return count;
    }
}
