namespace Quorate.Simulation;

/// <summary>
/// A file on the simulated disk: its visible contents, its durable contents, and the unsynced writes between them. Both versions share
/// equal pages and unwritten pages read as zeros, so a write costs one copy and a sync costs none.
/// </summary>
internal sealed class SimFile
{
    private const int SectorBytes = 512, PageBytes = SimPage.Bytes;
    private readonly List<(long Offset, int Bytes, long Length, byte[]? Astray)> _unsynced = []; // no bytes: a change of length; what went astray brings its own
    private readonly List<(int Write, int Page, SimPage? Held)> _older = [];     // what a page held before that unsynced write, where an earlier unsynced one had touched it
    private SimPage? _free;
    private SimPage?[] _seen = [], _device = []; // no page: zeros
    private int[] _touchedIn = [];              // the epoch of the last write to the page
    private int _epoch = 1;                     // between two syncs
    private bool _apart;                        // some page that is called clean differs on the device: a sync failed
    private bool _shrunk;                       // by a change that was not synced yet

    public long Length { get; private set; }
    public long DurableLength { get; private set; }
    public bool HasUnsynced => _unsynced.Count > 0;

    /// <summary>4 KiB blocks that cannot be read (EIO).</summary>
    public List<long> Unreadable { get; } = [];

    public int Read(long offset, Span<byte> into, bool pastCache)
    {
        // Past the cache a reader sees what reached the device; writing back what is dirty before it is what O_DIRECT does as well.
        if (pastCache && !HasUnsynced) return Copy(_device, DurableLength, offset, into);
        return Copy(_seen, Length, offset, into);
    }

    /// <param name="offset">Where readers see it.</param>
    /// <param name="bytes">What is written.</param>
    /// <param name="landsAt">Where the device puts it; the same offset on a sound one, less than 0: nowhere. Readers see it all the same until their pages are gone.</param>
    public void Write(long offset, ReadOnlySpan<byte> bytes, long landsAt)
    {
        if (bytes.IsEmpty) return;
        long end = offset + bytes.Length;
        Change(offset, end, bytes);
        Length = Math.Max(Length, end);
        if (Unreadable.Count > 0) Unreadable.RemoveAll(b => b >= offset && b + Limits.BlockBytes <= end); // a device writes a bad block elsewhere
        if (landsAt != offset) _apart = true;
        if (landsAt < 0) _unsynced.Add((0, 0, Length, null));
        else _unsynced.Add((landsAt, bytes.Length, 0, landsAt == offset ? null : bytes.ToArray()));
    }

    /// <summary>Other bytes stand on the device than were written, and readers see them.</summary>
    public void Overwrite(long offset, ReadOnlySpan<byte> bytes)
    {
        Reach((int)((offset + bytes.Length + PageBytes - 1) / PageBytes));
        for (int done = 0; done < bytes.Length;)
        {
            int page = (int)((offset + done) / PageBytes), from = (int)((offset + done) % PageBytes), count = Math.Min(PageBytes - from, bytes.Length - done);
            bool shared = ReferenceEquals(_seen[page], _device[page]);
            OwnedDevice(page).Write(from, bytes.Slice(done, count));
            if (shared) _seen[page] = _device[page];
            else (_seen[page] ??= new SimPage()).Write(from, bytes.Slice(done, count));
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
            if (bytes == 0) SetDurableLength(length);
            else if (_apart || _shrunk) Apply(i, offset, bytes);
            else Share(offset, offset + bytes);
        }
        Forget();
    }

    /// <summary>A sync that failed: some of it reached the device, and the pages are called clean, so that no later sync writes them (raft.md §15.2).</summary>
    /// <returns>Something is not on the device that readers see.</returns>
    public bool FailSync(ref Prng chance)
    {
        bool lost = Lose(ref chance).Lost;
        _apart |= lost;
        return lost;
    }

    /// <summary>The power went: any subset of the sectors that were not synced is there, and the readers' view is what is left.</summary>
    /// <returns>Whether anything was lost, and whether a part of one write was and another was not.</returns>
    public (bool Lost, bool Torn) CutPower(ref Prng chance)
    {
        var what = Lose(ref chance);
        Length = DurableLength;
        Array.Copy(_device, _seen, _device.Length);
        _apart = false;
        return what;
    }

    /// <returns>False where the file has no such byte.</returns>
    public bool Flip(long offset, int bit)
    {
        int page = (int)(offset / PageBytes), at = (int)(offset % PageBytes);
        Reach(page + 1);
        bool shared = ReferenceEquals(_seen[page], _device[page]);
        byte mask = (byte)(1 << bit);
        if (offset < DurableLength) OwnedDevice(page).Flip(at, mask);
        if (offset >= Length) return false;
        if (shared && offset < DurableLength) _seen[page] = _device[page];
        else (_seen[page] = NewPage(_seen[page])).Flip(at, mask);
        return true;
    }

    private (bool Lost, bool Torn) Lose(ref Prng chance)
    {
        double keep = chance.Below(4) switch { 0 => 0, 1 => 1, 2 => 0.5, _ => 0.05 + 0.9 * chance.Below(1000) / 1000 };
        bool lost = false, torn = false;
        for (int i = 0; i < _unsynced.Count; i++)
        {
            var (offset, bytes, length, _) = _unsynced[i];
            if (bytes == 0)
            {
                if (chance.Chance(keep)) SetDurableLength(length);
                else lost = true;
                continue;
            }
            int kept = 0, gone = 0;
            for (long at = 0; at < bytes;)
            {
                int piece = (int)Math.Min(bytes - at, SectorBytes - (offset + at) % SectorBytes);
                if (chance.Chance(keep))
                {
                    Apply(i, offset + at, piece);
                    kept++;
                }
                else gone++;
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
            if (held is not null) LetGo(held);
        _older.Clear();
        _unsynced.Clear();
        _shrunk = false;
        _epoch++;
    }

    /// <summary>Readers see these bytes, or zeros where there are none; what they saw before is kept as long as a power cut may still bring it back.</summary>
    private void Change(long offset, long end, ReadOnlySpan<byte> bytes)
    {
        Reach((int)((end + PageBytes - 1) / PageBytes));
        for (long at = offset; at < end;)
        {
            int page = (int)(at / PageBytes), from = (int)(at % PageBytes), count = (int)Math.Min(PageBytes - from, end - at);
            var piece = bytes.IsEmpty ? default : bytes.Slice((int)(at - offset), count);
            var before = _seen[page];
            bool again = _touchedIn[page] == _epoch;
            if (again) _older.Add((_unsynced.Count, page, before));
            _touchedIn[page] = _epoch;
            at += count;
            if (count == PageBytes && piece.IndexOfAnyExcept((byte)0) < 0)
            {
                _seen[page] = null;
                continue;
            }
            var target = before is null || again || ReferenceEquals(before, _device[page]) ? _seen[page] = NewPage(count == PageBytes ? null : before) : before;
            if (piece.IsEmpty) target.Clear(from, count);
            else target.Write(from, piece);
        }
    }

    /// <summary>What an unsynced write put there reaches the device.</summary>
    private void Apply(int write, long offset, int bytes)
    {
        Reach((int)((offset + bytes + PageBytes - 1) / PageBytes)); // what went astray may land anywhere
        for (long at = offset; at < offset + bytes;)
        {
            int page = (int)(at / PageBytes), from = (int)(at % PageBytes), count = (int)Math.Min(PageBytes - from, offset + bytes - at);
            if (_unsynced[write].Astray is { } astray)
            {
                OwnedDevice(page).Write(from, astray.AsSpan((int)(at - _unsynced[write].Offset), count));
                at += count;
                continue;
            }
            at += count;
            var source = AsOf(write, page);
            if (source is null && _device[page] is null) continue; // zeros on zeros
            var target = OwnedDevice(page);
            if (source is null) target.Clear(from, count);
            else target.Write(from, count, source);
        }
        DurableLength = Math.Max(DurableLength, offset + bytes);
    }

    // The page as that write left it.
    private SimPage? AsOf(int write, int page)
    {
        foreach (var (later, p, held) in _older)
            if (p == page && later > write) return held;
        return _seen[page];
    }

    /// <summary>Everything that was written there reached the device: from now on both are the same pages.</summary>
    private void Share(long offset, long end)
    {
        for (int page = (int)(offset / PageBytes); (long)page * PageBytes < end; page++)
        {
            var old = _device[page];
            if (ReferenceEquals(old, _seen[page])) continue;
            if (old is not null) LetGo(old);
            _device[page] = _seen[page];
        }
        DurableLength = Math.Max(DurableLength, end);
    }

    private void SetDurableLength(long length)
    {
        for (long at = length; at < DurableLength;)
        {
            int page = (int)(at / PageBytes), from = (int)(at % PageBytes), count = (int)Math.Min(PageBytes - from, DurableLength - at);
            if (_device[page] is not null) OwnedDevice(page).Clear(from, count);
            at += count;
        }
        DurableLength = length;
    }

    /// <summary>The device's page, for changes that readers do not see.</summary>
    private SimPage OwnedDevice(int page)
    {
        var own = _device[page];
        if (own is null || ReferenceEquals(own, _seen[page])) own = _device[page] = NewPage(own);
        return own;
    }

    private SimPage NewPage(SimPage? like)
    {
        var page = _free;
        if (page is null) page = new SimPage();
        else (_free, page.NextFree) = (page.NextFree, null);
        page.Be(like);
        return page;
    }

    private void LetGo(SimPage page)
    {
        page.NextFree = _free;
        _free = page;
    }

    private void Reach(int pages)
    {
        if (pages <= _seen.Length) return;
        int room = Math.Max(pages, Math.Min(_seen.Length * 2, 16 * 1024));
        Array.Resize(ref _seen, room);
        Array.Resize(ref _device, room);
        Array.Resize(ref _touchedIn, room);
    }

    private static int Copy(SimPage?[] from, long length, long offset, Span<byte> into)
    {
        int count = (int)Math.Max(0, Math.Min(into.Length, length - offset));
        for (int done = 0; done < count;)
        {
            int page = (int)((offset + done) / PageBytes), at = (int)((offset + done) % PageBytes), piece = Math.Min(PageBytes - at, count - done);
            if (page < from.Length && from[page] is { } held) held.Read(at, into.Slice(done, piece));
            else into.Slice(done, piece).Clear();
            done += piece;
        }
        return count;
    }
}
