namespace Quorate.Simulation.Hosts;

/// <summary>A journal write with its own copy of the entries.</summary>
internal sealed record JournalRecord(OutboxAction Action, Entry[] Entries);

/// <summary>
/// The result of a sequence of journal writes: a log, a promise and a snapshot identity. A node has one for its memory and one for its
/// disk.
/// </summary>
internal sealed class JournalImage : IEntrySource
{
    private readonly List<Entry> _entries = [];
    private readonly List<(ulong Term, Entry Entry)> _staged = []; // not in the log yet; they start at _stagedFirst
    private long _stagedFirst;

    public LogMap Map { get; private set; } = new();
    public Promise Promise { get; private set; }
    public SnapshotIdentity Snapshot { get; private set; }

    /// <summary>The records that are stored outside the log (docs/internals/decisions/0051).</summary>
    public List<Payload> Records { get; } = [];
    public long FirstRecord { get; private set; } = 1;

    /// <summary>The damaged entries. They keep their place in the map but cannot be read.</summary>
    public List<DamagedEntry> Mark { get; } = [];

    public Entry this[long index] => _entries[(int)(index - Map.First)];

    public void Apply(JournalRecord record)
    {
        var v = record.Action;
        switch (v.Persist)
        {
            case PersistKind.Promise:
                Promise = v.Promise;
                break;
            case PersistKind.Append:
                Invariant.That(
                    v.First >= Map.First && v.First <= Map.Last + 1,
                    "JournalContract",
                    $"append at {v.First} to a log ({Map.BeginIndex}, {Map.Last}]"
                );
                Cut(v.First - 1);
                foreach (var e in record.Entries)
                {
                    Map.Append(v.Term, e.Payload.Length);
                    _entries.Add(e);
                }
                break;
            case PersistKind.Put:
                Invariant.That(
                    v.First >= Map.First && v.First <= Map.Last + 1,
                    "JournalContract",
                    $"put at {v.First} to a log ({Map.BeginIndex}, {Map.Last}]"
                );
                for (int i = 0; i < record.Entries.Length; i++)
                    Put(v.First + i, v.Term, record.Entries[i]);
                break;
            case PersistKind.Stamp:
                Invariant.That(
                    v.First >= Map.First && v.First <= v.Last && v.Last <= Map.Last,
                    "JournalContract",
                    $"stamp of {v.First} to {v.Last} in a log ({Map.BeginIndex}, {Map.Last}]"
                );
                for (int i = 0; i < Mark.Count; i++)
                    if (Mark[i].Index >= v.First && Mark[i].Index <= v.Last)
                        Mark[i] = new DamagedEntry(v.Term, Mark[i].Index);
                Map.Stamp(v.First, v.Last, v.Term);
                break;
            case PersistKind.Stage:
                if (_staged.Count == 0)
                    _stagedFirst = v.First;
                Invariant.That(
                    v.First <= _stagedFirst + _staged.Count,
                    "JournalContract",
                    $"staged at {v.First} after {_stagedFirst + _staged.Count - 1}"
                );
                if (v.First < _stagedFirst)
                    _stagedFirst = v.First;
                _staged.RemoveRange((int)(v.First - _stagedFirst), (int)(_stagedFirst + _staged.Count - v.First));
                foreach (var e in record.Entries)
                    _staged.Add((v.Term, e));
                break;
            case PersistKind.Cut:
                Cut(v.First - 1);
                break;
            case PersistKind.Switch when v.Snapshot.IsNone:
                if (v.Promise != default)
                    Promise = v.Promise;
                Adopt();
                break;
            case PersistKind.Switch:
                if (v.Promise != default)
                    Promise = v.Promise;
                Snapshot = v.Snapshot;
                if (v.KeepTail)
                    Begin(v.Snapshot.Index, v.Snapshot.Term);
                else
                {
                    Map.Reset(v.Snapshot.Index, v.Snapshot.Term);
                    _entries.Clear();
                    Mark.Clear();
                }
                Mark.RemoveAll(d => d.Index <= v.Snapshot.Index);
                break;
            case PersistKind.LogBegin:
                Snapshot = v.Snapshot;
                Begin(v.First, v.Term);
                Mark.RemoveAll(d => d.Index <= v.First);
                break;
            case PersistKind.Record:
                Invariant.That(
                    v.First == FirstRecord + Records.Count,
                    "JournalContract",
                    $"record {v.First} after {FirstRecord + Records.Count - 1}"
                );
                Records.Add(record.Entries[0].Payload);
                break;
            case PersistKind.RecordsFrom:
                Invariant.That(
                    v.First > FirstRecord && v.First < FirstRecord + Records.Count,
                    "JournalContract",
                    $"records from {v.First}, of {Records.Count} from {FirstRecord}"
                );
                Records.RemoveRange(0, (int)(v.First - FirstRecord));
                FirstRecord = v.First;
                break;
            default:
                throw new InvalidOperationException($"{v.Persist} is not a write that a core may request");
        }
    }

    private void Adopt()
    {
        if (_staged.Count == 0)
            return;
        Cut(_stagedFirst - 1);
        foreach (var (term, entry) in _staged)
        {
            Map.Append(term, entry.Payload.Length);
            _entries.Add(entry);
        }
        _staged.Clear();
    }

    private void Put(long index, ulong term, Entry entry)
    {
        Mark.RemoveAll(d => d.Index == index);
        if (index == Map.Last + 1)
        {
            Map.Append(term, entry.Payload.Length);
            _entries.Add(entry);
            return;
        }
        _entries[(int)(index - Map.First)] = entry;
        Map.Put(index, term, entry.Payload.Length);
    }

    public void Damage(long first, long last)
    {
        for (long i = first; i <= last; i++)
        {
            Mark.RemoveAll(d => d.Index == i);
            Invariant.That(Map.TryTermOf(i, out ulong term), "JournalContract", $"cannot damage entry {i}, which is not in the log");
            Mark.Add(new DamagedEntry(term, i));
        }
        Mark.Sort((a, b) => a.Index.CompareTo(b.Index));
    }

    private void Cut(long last)
    {
        Mark.RemoveAll(d => d.Index > last);
        if (last >= Map.Last)
            return;
        _entries.RemoveRange((int)(last - Map.BeginIndex), (int)(Map.Last - last));
        Map.TruncateAfter(last);
    }

    public EntryRead Read(long index, out EntryView entry)
    {
        entry = default;
        if (index < Map.First || !Map.TryTermOf(index, out ulong term) || Mark.Exists(d => d.Index == index))
            return EntryRead.Gone;
        var e = this[index];
        entry = new EntryView
        {
            Index = index,
            Term = term,
            Kind = e.Kind,
            Checksum = e.Payload.Checksum,
            Payload = e.Payload.Span,
        };
        return EntryRead.Here;
    }

    public JournalImage Copy()
    {
        var copy = new JournalImage
        {
            Map = Map.Copy(),
            Promise = Promise,
            Snapshot = Snapshot,
        };
        copy._entries.AddRange(_entries);
        copy._staged.AddRange(_staged);
        copy._stagedFirst = _stagedFirst;
        copy.Records.AddRange(Records);
        copy.FirstRecord = FirstRecord;
        copy.Mark.AddRange(Mark);
        return copy;
    }

    private void Begin(long index, ulong term)
    {
        if (index <= Map.BeginIndex)
            return;
        _entries.RemoveRange(0, (int)(index - Map.BeginIndex));
        Map.BeginAt(index, term);
    }
}
