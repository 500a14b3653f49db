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

    /// <summary>The number of changes of an incomplete version that have arrived since the member confirmed the follow.</summary>
    private int _arrived;

    /// <summary>The version of the cursor at the last report of progress.</summary>
    private long _versionAtProgress;

    /// <summary>Whether the cursor is a stored one, after which no change has arrived yet.</summary>
    private bool _isStored;

    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;
    public byte[] From { get; } = from;
    public byte[] To { get; } = to;

    /// <summary>Gets whether a <see cref="DataOperation"/> can list the rows. If not, <see cref="OnMissed"/> is called.</summary>
    public bool IsListable { get; init; } = true;

    /// <summary>Gets whether a gap ends the follow with <see cref="OnMissed"/>. Otherwise it lists the rows again.</summary>
    public bool EndsAtGap { get; init; }

    /// <summary>Gets the place after the last change that was reported. It is valid once the follow <see cref="HasBegun"/>.</summary>
    public FollowCursor Cursor { get; private set; }

    /// <summary>Gets whether the initial rows have been reported.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Gets or sets whether an exception has interrupted an update. Resuming could then skip or repeat a change.</summary>
    internal bool IsDamaged { get; set; }

    internal long Id { get; set; }

    /// <summary>Gets or sets the id of the pending page request, or 0.</summary>
    internal long PageId { get; set; }

    /// <summary>Gets or sets whether the member has confirmed the follow on this connection.</summary>
    internal bool IsConfirmed { get; set; }

    /// <summary>Gets or sets the newest reply's version at the confirmation. Older changes may still be in transit.</summary>
    internal long ReplyVersionAtConfirmation { get; set; }

    /// <summary>Gets or sets the version up to which all changes to listed rows arrived. Another member resumes from it.</summary>
    internal long CompleteVersion { get; set; }

    /// <summary>Gets or sets the branch that includes all versions that the follow has seen, or 0 (watches.md §6).</summary>
    internal uint Branch { get; set; }

    /// <summary>Gets or sets whether any member has ever accepted the follow.</summary>
    internal bool WasAnswered { get; set; }

    /// <summary>Gets or sets the number of members that the client has left since the last confirmation, to find the changes.</summary>
    internal int MembersTried { get; set; }

    /// <summary>Gets or sets the key before which all rows have been listed, or null if the list is complete.</summary>
    internal byte[]? NextKeyToList { get; set; } = from;

    /// <summary>Gets or sets the number of the current list. A row that the newest list did not contain has been deleted.</summary>
    internal int ListNumber { get; set; }

    protected internal abstract void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value);

    /// <summary>Reports that the changes so far add up to the state at the given version.</summary>
    protected internal abstract void OnConsistent(long version);

    /// <summary>Reports that changes up to the given version were skipped. The caller must read the state by other means.</summary>
    protected internal virtual void OnMissed(long version) { }

    /// <summary>Reports that the cursor of a follow that <see cref="EndsAtGap"/> has advanced without a change.</summary>
    protected internal virtual void OnProgress() { }

    /// <summary>Reports that the members rejected the request. No further callbacks follow.</summary>
    protected internal abstract void OnRefused(string reason);

    /// <summary>Reports that the client's user lacks read permission. No further callbacks follow.</summary>
    protected internal virtual void OnNotAllowed(string reason) => OnRefused(reason);

    /// <summary>Makes a new follow that <see cref="EndsAtGap"/> continue after the cursor of an earlier one, without a listing.</summary>
    public void ResumeAfter(FollowCursor cursor)
    {
        Cursor = cursor;
        _versionAtProgress = cursor.Version;
        CompleteVersion = cursor.Through;
        Branch = cursor.Branch;
        NextKeyToList = null;
        HasBegun = _isStored = true;
        _hasChanges = false;
    }

    /// <summary>Gets what the follow has seen.</summary>
    internal FollowOrigin Origin => new(Earliest, Cursor.Version, IsListable ? Cursor.Checksum : 0, Branch);

    /// <summary>Gets the version after which to start. A stored cursor starts after its last change or listing (watches.md §5).</summary>
    private long Earliest => _isStored ? Math.Min(Math.Max(Cursor.Version, Cursor.Listed), CompleteVersion) : CompleteVersion;

    /// <summary>Handles the member's confirmation, after which it sends every change after the version.</summary>
    internal void Confirm(long version, bool continues)
    {
        IsConfirmed = WasAnswered = true;
        bool staysComplete = continues && _isStored; // the member starts earlier, at a version that it may drop soon
        Mutants.Swap(Mutant.StoredCursorFallsBack, ref staysComplete, false);
        if (!staysComplete)
            CompleteVersion = version;
        MembersTried = _arrived = 0;
        if (!continues)
            Cursor = default;
    }

    /// <summary>Handles the member's report that all changes up to a version have been sent.</summary>
    internal void ReceiveProgress(long version)
    {
        if (!IsConfirmed || !HasBegun || !EndsAtGap)
            return;
        bool isQuiet = Cursor.Version == _versionAtProgress;
        _versionAtProgress = Cursor.Version;
        if (version <= Cursor.Through)
            return;
        Cursor = Cursor with { Through = version, Branch = Branch };
        if (isQuiet)
            OnProgress();
    }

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

    private bool HasListed(ReadOnlySpan<byte> key) => NextKeyToList is null || key.SequenceCompareTo(NextKeyToList) < 0;

    /// <summary>Handles a change. Changes of a partly received version may arrive again after a reconnect.</summary>
    /// <param name="isLast">Whether it is the last change of its version.</param>
    internal void Receive(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value, bool isLast)
    {
        if (_isStored)
            CompleteVersion = Math.Min(CompleteVersion, version - 1); // copied directories may have issued this version again
        _isStored = false;
        bool isRepeated = version == Cursor.Version && _arrived < Cursor.Received;
        Mutants.Swap(Mutant.ResumedVersionRepeated, ref isRepeated, false);
        _arrived = isLast ? 0 : _arrived + 1;
        if (isRepeated)
            return;
        Cursor = new(version, _arrived, FollowOrigin.ChecksumOf(key, value), isLast ? version : version - 1, 0, Branch);
        if (!HasListed(key))
            return;
        if (!IsListable || (EndsAtGap && HasBegun))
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
        bool isNewest = version > Cursor.Version;
        Mutants.Swap(Mutant.ListingHasNoLastChange, ref isNewest, false);
        if (isNewest)
            Cursor = new(version, 0, FollowOrigin.ChecksumOf(key, value), version);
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
        if (EndsAtGap)
        {
            _rows.Clear(); // they are needed only to list again
            Cursor =
                Cursor.Checksum == 0
                    ? new(zxid, 0, 0, zxid, 0, Branch)
                    : new(Cursor.Version, 0, Cursor.Checksum, zxid, zxid > Cursor.Version ? zxid : 0, Branch);
            _versionAtProgress = Cursor.Version;
            OnProgress();
        }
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
