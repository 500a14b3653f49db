using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Watches: the client is told the row as it is, then each later state. While it reads slowly it misses what a row was in between, never
/// what it is at last, so that what waits for it stays small.
/// </summary>
internal sealed partial class TypedConnection
{
    /// <summary>Watches of one connection.</summary>
    private const int MostWatches = 1024 * 1024;

    private readonly SortedDictionary<long, RowWatch> _watches = [];
    private readonly Queue<RowWatch> _late = new();

    private bool Watch(long id, ref ByteReader r)
    {
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        var key = r.Sized();
        if (r.Failed || !r.AtEnd) return false;
        if (_watches.ContainsKey(id) || _follows.ContainsKey(id))
            RefuseFrame(ClientFrame.Watch, id, AnswerCode.Invalid, "this client has a watch of that id");
        else if (_watches.Count == MostWatches)
            RefuseFrame(ClientFrame.Watch, id, AnswerCode.Invalid, string.Create(s_plain, $"a client may have {MostWatches:N0} watches"));
        else if (TryCharge(ClientFrame.Watch, id, kind, WatchCost(name, key)))
        {
            var watch = _face.Watches.Add(this, id, kind, name, key);
            _watches.Add(id, watch);
            _face.Tally.Watches++;
            TellNow(watch);
        }
        return true;
    }

    private bool Unwatch(long id)
    {
        if (!_watches.Remove(id, out var watch)) return Unfollow(id);
        Charge(-WatchCost(watch.Name, watch.Key));
        _face.Watches.Remove(watch);
        _face.Tally.Watches--;
        return true;
    }

    /// <summary>A row was changed by what is being applied.</summary>
    internal void Tell(RowWatch watch, in RowChange change)
    {
        if (_stage != Stage.Open || watch.IsLate) return;
        BeginTurn();
        if (HasRoom)
        {
            Write(watch.Id, change.Version, change.IsThere, change.Version, change.Value);
            Flush();
            return;
        }
#if MUTANTS
        if (Mutants.On(Mutant.TypedLastStateMissed)) return;
#endif
        watch.IsLate = true;
        _late.Enqueue(watch);
        _shares.Backlog.Add(this);
    }

    private void TellNow(RowWatch watch)
    {
        bool isThere = _face.Space.TryGetRow(watch.Kind, watch.Name, watch.Key, out var row);
        Write(watch.Id, _sessions.LastZxid, isThere, row.Version, row.Value);
    }

    private void Write(long id, long zxid, bool isThere, long version, ReadOnlySpan<byte> value)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Change);
        Out.Int64(id);
        Out.Int64(zxid);
        Out.Bool(isThere);
        Out.Int64(version);
        Out.Sized(value);
        EndFrame(start);
    }

    private protected override bool IsBehind => _owesMessages || _late.Count + _lateFollows.Count > 0;

    /// <summary>Its client has read enough. Rows are looked at when requests are: never between two positions.</summary>
    private protected override void CatchUp() => _connection.Again();

    private void CatchUpNow()
    {
        while (_stage == Stage.Open && _late.Count > 0 && MayGoOn())
        {
            var watch = _late.Dequeue();
            if (watch.IsOver) continue;
            watch.IsLate = false;
            _turnRequests++;
            TellNow(watch);
        }
        GoOnWithMessages();
        AnswerReads();
    }
}
