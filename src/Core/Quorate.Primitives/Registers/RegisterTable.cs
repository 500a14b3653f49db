using System.Runtime.InteropServices;

namespace Quorate.Primitives.Registers;

/// <summary>
/// Holds the newest durable record of each register at one replica: the state of a CASPaxos acceptor (paxos.md §8). A record is a
/// length-prefixed UTF-8 key followed by bytes that only the protocol reads; a key without such bytes erases the register, and the empty
/// key is the replica's own. Snapshots are written in slices while records change (storage.md §4.1). The class is deterministic and not
/// thread-safe.
/// </summary>
internal sealed class RegisterTable
{
    private const int Slack = 16; // the overhead of a row in a snapshot

    private readonly Dictionary<string, int> _index = new(StringComparer.Ordinal);
    private readonly PayloadChunks _chunks = new();
    private readonly ByteWriter _early = new(256);
    private Row[] _rows = new Row[64];
    private int _used;
    private int _live;
    private int _next;
    private int _end;
    private uint _snapshot;
    private bool _frozen;

    /// <summary>The slot of a record. An erased record keeps its slot until a restore, so no row moves during a snapshot.</summary>
    private struct Row
    {
        public Payload Record;
        public uint Seen; // the last snapshot that has it
        public bool Live;
    }

    /// <summary>Gets the number of registers that are not erased.</summary>
    public int Count => _live;

    /// <summary>Gets the total size of their records.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets a digest of all records that does not depend on their order.</summary>
    public ulong Digest { get; private set; }

    public long EncodedBytes => Bytes + ((long)_live * Slack);

    /// <summary>Returns the key of a record, or null if the record is malformed.</summary>
    public static string? KeyOf(ReadOnlySpan<byte> record, out bool erased)
    {
        var r = new ByteReader(record);
        var key = r.Sized();
        erased = r.Ok && r.Remaining == 0;
        return r.Ok ? System.Text.Encoding.UTF8.GetString(key) : null;
    }

    /// <summary>Stores a record, replacing the register's previous one.</summary>
    public void Put(ReadOnlySpan<byte> record)
    {
        string key = KeyOf(record, out bool erased)
            ?? throw new InvariantException("RecordReadable", $"{record.Length} bytes are not a register record");
        ref int at = ref CollectionsMarshal.GetValueRefOrAddDefault(_index, key, out bool known);
        if (!known)
            at = AddRow();
        ref var row = ref _rows[at];
        KeepForSnapshot(at, ref row);
        Forget(ref row);
        if (erased)
            return;
        row.Record = _chunks.Copy(record);
        row.Live = true;
        _live++;
        Bytes += row.Record.Length;
        Digest = unchecked(Digest + FingerprintOf(row.Record));
    }

    /// <summary>Returns all records, in the order in which their registers were first written.</summary>
    public IReadOnlyList<Payload> Records()
    {
        var records = new List<Payload>(_live);
        for (int i = 0; i < _used; i++)
            if (_rows[i].Live)
                records.Add(_rows[i].Record);
        return records;
    }

    public void BeginSnapshot()
    {
        _frozen = true;
        _snapshot++;
        _next = 0;
        _end = _used;
        _early.Clear();
    }

    /// <summary>Appends about the specified number of bytes of the snapshot. Returns true when it is complete.</summary>
    public bool WriteSlice(int bytes, ByteWriter into)
    {
        int begin = into.Length;
        if (_early.Length > 0)
        {
            into.Bytes(_early.Written);
            _early.Clear();
        }
        for (; _next < _end && into.Length - begin < bytes; _next++)
        {
            ref var row = ref _rows[_next];
            if (row.Live && row.Seen != _snapshot)
                into.Sized(row.Record.Span);
        }
        if (_next < _end)
            return false;
        _frozen = false;
        return true;
    }

    public void AbandonSnapshot()
    {
        _frozen = false;
        _early.Clear();
    }

    public void BeginRestore()
    {
        _index.Clear();
        Array.Clear(_rows, 0, _used);
        _used = _live = 0;
        Bytes = 0;
        Digest = 0;
        _frozen = false;
    }

    /// <summary>Returns false if the slice is malformed.</summary>
    public bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        var r = new ByteReader(slice);
        while (r.Ok && r.Remaining > 0)
        {
            var record = r.Sized();
            if (!r.Ok || KeyOf(record, out _) is null)
                return false;
            Put(record);
        }
        return r.Ok;
    }

    // A row that is about to change is written before its change.
    private void KeepForSnapshot(int at, ref Row row)
    {
        if (!_frozen || at >= _end || at < _next || row.Seen == _snapshot)
            return;
        row.Seen = _snapshot;
        if (row.Live)
            _early.Sized(row.Record.Span);
    }

    private void Forget(ref Row row)
    {
        if (!row.Live)
            return;
        row.Live = false;
        _live--;
        Bytes -= row.Record.Length;
        Digest = unchecked(Digest - FingerprintOf(row.Record));
        row.Record = Payload.Empty;
    }

    private int AddRow()
    {
        if (_used == _rows.Length)
            Array.Resize(ref _rows, _used * 2);
        return _used++;
    }

    private static ulong FingerprintOf(in Payload record)
    {
        var print = new Fingerprint();
        print.Add(record.Span);
        return print.Value;
    }
}
