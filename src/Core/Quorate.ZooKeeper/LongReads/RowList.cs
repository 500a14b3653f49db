using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Lists a node's children or a session's ephemeral nodes as of one zxid. The list is gathered, sorted and written in slices while the tree
/// changes: newer rows are skipped, and the names of deleted rows are retained (sessions.md §7.4). Work that produces no output is also
/// charged in reply bytes.
/// </summary>
internal sealed class RowList(DataTree tree)
{
    private const int GatherBytes = 64,
        SortBytes = 64,
        KeptRowBytes = 64;

    private readonly RowSet _taken = new();

    /// <summary>The offsets of deleted rows in <see cref="_goneTexts"/>. References would make the garbage collector visit all of them.</summary>
    private readonly Dictionary<int, int> _gone = [];
    private readonly ByteWriter _goneTexts = new();
    private readonly ByteWriter _path = new();
    private int[] _rows = [],
        _merged = [];
    private long _zxid;
    private byte[] _prefix = [];
    private int _next,
        _written;
    private int _width,
        _from,
        _left,
        _right,
        _to;
    private bool _gathered,
        _sorted;
    private long _goneBytes;

    /// <summary>The node whose children these are; 0 for ephemeral nodes.</summary>
    public int Parent { get; private set; }

    /// <summary>Gets the session whose ephemeral nodes these are.</summary>
    public long Session { get; private set; }

    /// <summary>Gets the number of names. Like <see cref="Bytes"/>, it is final when <see cref="Gather"/> has completed.</summary>
    public int Count { get; private set; }

    /// <summary>Gets the encoded size of all names, including their length prefixes.</summary>
    public long Bytes { get; private set; }

    public long HeldBytes => _goneBytes + ((_rows.Length + _merged.Length) * 4L);

    public void BeginChildren(int parent, long zxid)
    {
        Begin(tree.FirstChild(parent), zxid);
        Parent = parent;
        _prefix = [];
    }

    /// <summary>Starts a list of the session's ephemeral nodes whose paths have the prefix.</summary>
    public void BeginEphemerals(long session, ReadOnlySpan<byte> prefix, long zxid)
    {
        Begin(tree.FirstEphemeral(session), zxid);
        Parent = 0;
        Session = session;
        _prefix = prefix.ToArray();
    }

    /// <summary>Counts, measures and sorts; true when that is done.</summary>
    public bool Gather(ref long left)
    {
        while (_next != 0)
        {
            if (left <= 0)
                return false;
            int row = _next;
            _next = After(row);
            left -= GatherBytes;
            if (tree.Czxid(row) <= _zxid)
                left -= Take(row);
        }
        if (!_gathered)
        {
            _gathered = true;
            if (!_sorted)
                BeginSort();
        }
        return Sort(ref left);
    }

    /// <summary>Writes the names. Returns true when all are written, and the next call starts again.</summary>
    public bool Write(ByteWriter output, ref long left)
    {
        for (; _written < Count; _written++)
        {
            if (left <= 0)
                return false;
            var text = TextOf(_rows[_written]);
            left -= 4 + text.Length;
            output.JuteBuffer(text);
        }
        _written = 0;
        return true;
    }

    /// <summary>Called before an ephemeral node of the <see cref="Session"/> is deleted.</summary>
    public void RemovingEphemeral(int row)
    {
        _path.Clear();
        tree.WritePath(row, _path);
        tree.Meter.Spend(Work.Lookup + _path.Length);
        Removed(new RemovedRow(row, After(row), tree.Czxid(row), _path.Written.ToArray()));
    }

    /// <summary>Accounts for a deletion without reading the tree. All deletions must be reported in order before the list continues.</summary>
    public void Removed(in RemovedRow removed)
    {
        if (removed.Row == _next)
            _next = removed.Following;
        if (removed.Czxid > _zxid || !removed.Text.AsSpan().StartsWith(_prefix))
            return;
        if (!_taken.Contains(removed.Row))
        {
            _sorted &= Parent == 0;
            Append(removed.Row, removed.Text.Length);
        }
        _gone[removed.Row] = _goneTexts.Length;
        _goneTexts.Sized(removed.Text);
        _goneBytes += removed.Text.Length + KeptRowBytes;
    }

    /// <summary>Clears the list for reuse, and releases large arrays.</summary>
    public void Reset()
    {
        _taken.Clear();
        _gone.Clear();
        _gone.TrimExcess();
        _goneTexts.Release();
        _goneBytes = 0;
        _next = Count = 0;
        if (_rows.Length > 64 * 1024)
            _rows = [];
        if (_merged.Length > 64 * 1024)
            _merged = [];
    }

    private void Begin(int first, long zxid)
    {
        _next = first;
        _zxid = zxid;
        Count = _written = 0;
        Bytes = 0;
        _gathered = false;
        _sorted = true;
    }

    private int After(int row) => Parent != 0 ? tree.NextSibling(row) : tree.NextEphemeral(row);

    /// <summary>Returns a row's name or path. A path is valid until the next call.</summary>
    private ReadOnlySpan<byte> TextOf(int row)
    {
        if (_gone.Count > 0 && _gone.TryGetValue(row, out int offset))
            return new ByteReader(_goneTexts.Written[offset..]).Sized();
        if (Parent != 0)
            return tree.Name(row);
        _path.Clear();
        tree.WritePath(row, _path);
        return _path.Written;
    }

    /// <summary>Adds a row to the list; returns the bytes of its text.</summary>
    private int Take(int row)
    {
        var text = TextOf(row);
        if (!text.StartsWith(_prefix))
            return text.Length;
        _sorted = _sorted && (Parent == 0 || Count == 0 || TextOf(_rows[Count - 1]).SequenceCompareTo(text) <= 0);
        Append(row, text.Length);
        return text.Length;
    }

    private void Append(int row, int textBytes)
    {
        if (Count == _rows.Length)
            Array.Resize(ref _rows, Math.Max(16, Count * 2));
        _rows[Count++] = row;
        _taken.Add(row);
        Bytes += 4 + textBytes;
    }

    private void BeginSort()
    {
        if (_merged.Length < Count)
            _merged = new int[_rows.Length];
        _width = 1;
        BeginPair(0);
    }

    /// <summary>Continues a bottom-up merge sort, which can pause after any element.</summary>
    private bool Sort(ref long left)
    {
        if (_sorted)
            return true;
        for (; _width < Count; _width *= 2, BeginPair(0))
        {
            while (_from < Count)
            {
                int middle = Math.Min(_from + _width, Count),
                    end = (int)Math.Min(_from + (2L * _width), Count);
                while (_to < end)
                {
                    if (left <= 0)
                        return false;
                    left -= SortBytes + (TextOf(_rows[Math.Min(_left, Count - 1)]).Length / 16);
                    bool first = _right >= end || (_left < middle && TextOf(_rows[_left]).SequenceCompareTo(TextOf(_rows[_right])) <= 0);
                    _merged[_to++] = first ? _rows[_left++] : _rows[_right++];
                }
                BeginPair(end);
            }
            (_rows, _merged) = (_merged, _rows);
        }
        return _sorted = true;
    }

    private void BeginPair(int from)
    {
        _from = _left = _to = from;
        _right = Math.Min(from + _width, Count);
    }
}
