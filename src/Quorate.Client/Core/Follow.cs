using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Rows of one primitive that a caller follows: a range of keys. It hears what is there, and every change in the order of versions; none
/// twice. Callbacks come inside the core's turns, and may pause it.
/// </summary>
/// <param name="kind">Any kind whose rows are read by <see cref="DataOperation"/>.</param>
/// <param name="name">The primitive's.</param>
/// <param name="from">The first key.</param>
/// <param name="to">The first one that is not wanted any more; empty: up to the end.</param>
internal abstract class Follow(PrimitiveKind kind, byte[] name, byte[] from, byte[] to) : Call
{
    private static readonly Comparer<byte[]> s_byBytes = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));
    private readonly SortedDictionary<byte[], (long Version, int List)> _rows = new(s_byBytes);

    /// <summary>
    /// What a new list has shown so far: rows come in the order of their keys, and are told in that of their versions. Beside each whether
    /// the caller knows the row.
    /// </summary>
    private readonly SortedDictionary<byte[], (long Version, byte[]? Value, bool WasThere)> _differences = new(s_byBytes);

    private bool _hasNews = true;
    private object? _history;

    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;
    public byte[] From { get; } = from;
    public byte[] To { get; } = to;

    /// <summary>
    /// False: its rows are of a kind that has no <see cref="DataOperation"/>, and <see cref="OnMissed"/> takes a list's place.
    /// </summary>
    public bool IsListed { get; init; } = true;

    /// <summary>What was there when it began was told.</summary>
    public bool HasBegun { get; private set; }

    internal long Id { get; set; }

    /// <summary>The page that was asked for; 0 for none.</summary>
    internal long Page { get; set; }

    /// <summary>The member has confirmed it on this connection.</summary>
    internal bool IsHeard { get; set; }

    /// <summary>What the newest reply was when that came: older changes may still be on their way.</summary>
    internal long ToldBefore { get; set; }

    /// <summary>All changes up to this version were heard, of the rows that are listed: only from here can another member go on.</summary>
    internal long Whole { get; set; }

    /// <summary>Whether any member has ever accepted it.</summary>
    internal bool WasAnswered { get; set; }

    /// <summary>Rows before this key are listed; null: all.</summary>
    internal byte[]? Listed { get; set; } = from;

    /// <summary>Counts lists: rows that a later one does not have are gone.</summary>
    internal int List { get; set; }

    /// <summary>A row has this value from now on, or is gone.</summary>
    protected internal abstract void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value);

    /// <summary>What was told so far is what was there at this version.</summary>
    protected internal abstract void OnWhole(long version);

    /// <summary>Changes up to this version will not be told: the caller looks by other means at what is there.</summary>
    protected internal virtual void OnMissed(long version) { }

    /// <summary>The members do not take it as it is; nothing more is told.</summary>
    protected internal abstract void OnRefused(string reason);

    /// <summary>The client's user lacks the right to read it; nothing more is told.</summary>
    protected internal virtual void OnNotAllowed(string reason) => OnRefused(reason);

    /// <summary>Begins again if the versions that it has seen belong to another history: every row is then reported once more.</summary>
    internal void EnterHistory(object history)
    {
        bool isOther = _history is not null && _history != history;
        _history = history;
        if (!isOther) return;
        foreach (var (key, row) in _rows.ToArray()) _rows[key] = row with { Version = -1 };
        (Whole, Listed, _hasNews) = (0, From, true);
        List++;
    }

    internal bool HasListed(ReadOnlySpan<byte> key) => Listed is null || key.SequenceCompareTo(Listed) < 0;

    /// <summary>A change. One that is part of a version may come again after a lost connection.</summary>
    internal void Hear(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value)
    {
        if (!IsListed)
        {
            _hasNews = true;
            OnChange(key, version, isThere, value);
            return;
        }
        byte[] kept = key.ToArray();
        bool isKnown = _rows.TryGetValue(kept, out var row);
        if (isKnown ? version <= row.Version : !isThere) return;
        if (isThere) _rows[kept] = (version, List);
        else _rows.Remove(kept);
        Tell(kept, version, isThere, value, isKnown);
    }

    internal void Miss(long version)
    {
        OnMissed(version);
        _hasNews = true;
        TellWhole(version);
    }

    /// <summary>A row of a page.</summary>
    internal void Hear(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        byte[] kept = key.ToArray();
        bool isKnown = _rows.TryGetValue(kept, out var row);
        _rows[kept] = (version, List);
        if (!isKnown || row.Version != version) Tell(kept, version, true, value, isKnown);
    }

    /// <summary>The last page has come: rows that none had are gone. The differences are told in the order of their versions.</summary>
    internal void EndList(long zxid)
    {
        byte[][] gone = [.. _rows.Where(r => r.Value.List != List).Select(r => r.Key)];
        foreach (byte[] key in gone)
        {
            _rows.Remove(key);
            Tell(key, zxid, false, default, true);
        }
        Listed = null;
        foreach (var (key, (version, value, wasThere)) in _differences.OrderBy(d => d.Value.Version))
            if (value is not null || wasThere) Tell(key, version, value is not null, value, wasThere);
        _differences.Clear();
        TellWhole(zxid);
    }

    internal void TellWhole(long version)
    {
        if (!_hasNews) return;
        _hasNews = false;
        HasBegun = true;
        OnWhole(version);
    }

    private void Tell(byte[] key, long version, bool isThere, ReadOnlySpan<byte> value, bool wasThere)
    {
        if (HasBegun && Listed is not null)
        {
            if (_differences.TryGetValue(key, out var before)) wasThere = before.WasThere;
            _differences[key] = (version, isThere ? value.ToArray() : null, wasThere);
            return;
        }
        _hasNews = true;
        OnChange(key, version, isThere, value);
    }
}
