using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// A subscription to a key range of one primitive. It reports the existing rows and then every change once, in version order. The end of
/// the range is exclusive, or empty for no end. Its callbacks run inside the core's turns and may pause it.
/// </summary>
internal abstract class Follow(PrimitiveKind kind, byte[] name, byte[] from, byte[] to) : Call
{
    private static readonly Comparer<byte[]> s_byBytes = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));
    private readonly SortedDictionary<byte[], (long Version, int List)> _rows = new(s_byBytes);

    /// <summary>
    /// The differences found so far while listing again, and whether the caller knew each row. They are buffered because rows arrive in key
    /// order but are reported in version order.
    /// </summary>
    private readonly SortedDictionary<byte[], (long Version, byte[]? Value, bool Existed)> _differences = new(s_byBytes);

    private bool _hasChanges = true;
    private object? _history;

    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;
    public byte[] From { get; } = from;
    public byte[] To { get; } = to;

    /// <summary>Gets whether a <see cref="DataOperation"/> can list the rows. If not, <see cref="OnMissed"/> is called.</summary>
    public bool IsListable { get; init; } = true;

    /// <summary>Gets whether the initial rows have been reported.</summary>
    public bool HasBegun { get; private set; }

    internal long Id { get; set; }

    /// <summary>Gets or sets the id of the pending page request, or 0.</summary>
    internal long PageId { get; set; }

    /// <summary>Gets or sets whether the member has confirmed the follow on this connection.</summary>
    internal bool IsConfirmed { get; set; }

    /// <summary>Gets or sets the newest reply's version at the confirmation. Older changes may still be in transit.</summary>
    internal long ReplyVersionAtConfirmation { get; set; }

    /// <summary>Gets or sets the version up to which all changes to listed rows arrived. Another member resumes from it.</summary>
    internal long CompleteVersion { get; set; }

    /// <summary>Gets or sets whether any member has ever accepted the follow.</summary>
    internal bool WasAnswered { get; set; }

    /// <summary>Gets or sets the key before which all rows have been listed, or null if the list is complete.</summary>
    internal byte[]? NextKeyToList { get; set; } = from;

    /// <summary>Gets or sets the number of the current list. A row that the newest list did not contain has been deleted.</summary>
    internal int ListNumber { get; set; }

    protected internal abstract void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value);

    /// <summary>Reports that the changes so far add up to the state at the given version.</summary>
    protected internal abstract void OnConsistent(long version);

    /// <summary>Reports that changes up to the given version were skipped. The caller must read the state by other means.</summary>
    protected internal virtual void OnMissed(long version) { }

    /// <summary>Reports that the members rejected the request. No further callbacks follow.</summary>
    protected internal abstract void OnRefused(string reason);

    /// <summary>Reports that the client's user lacks read permission. No further callbacks follow.</summary>
    protected internal virtual void OnNotAllowed(string reason) => OnRefused(reason);

    /// <summary>Begins again if the versions that it has seen belong to another history: every row is then reported once more.</summary>
    internal void EnterHistory(object history)
    {
        bool isOther = _history is not null && _history != history;
        _history = history;
        if (!isOther)
            return;
        foreach (var (key, row) in _rows.ToArray())
            _rows[key] = row with { Version = -1 };
        CompleteVersion = 0;
        NextKeyToList = From;
        _hasChanges = true;
        ListNumber++;
    }

    internal bool HasListed(ReadOnlySpan<byte> key) => NextKeyToList is null || key.SequenceCompareTo(NextKeyToList) < 0;

    /// <summary>Handles a change. Changes of a partly received version may arrive again after a reconnect.</summary>
    internal void Receive(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value)
    {
        if (!IsListable)
        {
            _hasChanges = true;
            OnChange(key, version, exists, value);
            return;
        }
        byte[] kept = key.ToArray();
        bool isKnown = _rows.TryGetValue(kept, out var row);
        if (isKnown ? version <= row.Version : !exists)
            return;
        if (exists)
            _rows[kept] = (version, ListNumber);
        else
            _rows.Remove(kept);
        Report(kept, version, exists, value, isKnown);
    }

    internal void ReportGap(long version)
    {
        OnMissed(version);
        _hasChanges = true;
        ReportConsistent(version);
    }

    /// <summary>Handles a row of a page.</summary>
    internal void Receive(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        byte[] kept = key.ToArray();
        bool isKnown = _rows.TryGetValue(kept, out var row);
        _rows[kept] = (version, ListNumber);
        if (!isKnown || row.Version != version)
            Report(kept, version, true, value, isKnown);
    }

    /// <summary>Completes a list. It deletes the rows that no page contained, and reports the differences in version order.</summary>
    internal void EndList(long zxid)
    {
        byte[][] gone = [.. _rows.Where(r => r.Value.List != ListNumber).Select(r => r.Key)];
        foreach (byte[] key in gone)
        {
            _rows.Remove(key);
            Report(key, zxid, false, default, true);
        }
        NextKeyToList = null;
        foreach (var (key, (version, value, existed)) in _differences.OrderBy(d => d.Value.Version))
            if (value is not null || existed)
                Report(key, version, value is not null, value, existed);
        _differences.Clear();
        ReportConsistent(zxid);
    }

    internal void ReportConsistent(long version)
    {
        if (!_hasChanges)
            return;
        _hasChanges = false;
        HasBegun = true;
        OnConsistent(version);
    }

    private void Report(byte[] key, long version, bool exists, ReadOnlySpan<byte> value, bool existed)
    {
        if (HasBegun && NextKeyToList is not null)
        {
            if (_differences.TryGetValue(key, out var before))
                existed = before.Existed;
            _differences[key] = (version, exists ? value.ToArray() : null, existed);
            return;
        }
        _hasChanges = true;
        OnChange(key, version, exists, value);
    }
}
