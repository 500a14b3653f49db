using System.Globalization;
using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Holds the watches of one connection. The client receives the current state of each row and then every later state. A slow reader may
/// skip intermediate states but always receives the latest one, which keeps its backlog small.
/// </summary>
internal sealed class ConnectionWatches(FramedConnection client)
{
    private const int MaxWatches = 1024 * 1024;

    private readonly SortedDictionary<long, RowWatch> _watches = [];
    private readonly Queue<RowWatch> _late = new();

    public bool IsLate => _late.Count > 0;

    public bool Contains(long id) => _watches.ContainsKey(id);

    /// <returns><see langword="false"/> if the frame cannot be decoded.</returns>
    public bool Add(long id, bool isIdInUse, ref ByteReader r)
    {
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        var key = r.Sized();
        if (r.Failed || !r.AtEnd)
            return false;
        if (isIdInUse)
            client.RefuseFrame(ClientFrame.Watch, id, AnswerCode.Invalid, "the ID is already used by a watch or follow");
        else if (_watches.Count == MaxWatches)
            client.RefuseFrame(
                ClientFrame.Watch,
                id,
                AnswerCode.Invalid,
                string.Create(CultureInfo.InvariantCulture, $"a client may have at most {MaxWatches:N0} watches")
            );
        else if (client.Charges.TryCharge(ClientFrame.Watch, id, kind, CostOf(name, key)))
        {
            var watch = client.Frontend.Watches.Add(this, id, kind, name, key);
            _watches.Add(id, watch);
            client.Frontend.Metrics.Watches++;
            WriteCurrent(watch);
        }
        return true;
    }

    /// <returns><see langword="false"/> if there is no watch with this ID.</returns>
    public bool Remove(long id)
    {
        if (!_watches.Remove(id, out var watch))
            return false;
        client.Charges.Charge(-CostOf(watch.Name, watch.Key));
        client.Frontend.Watches.Remove(watch);
        client.Frontend.Metrics.Watches--;
        return true;
    }

    /// <summary>Sends a change that is being applied, or marks the watch as late if it cannot be written now.</summary>
    public void Notify(RowWatch watch, in RowChange change)
    {
        if (!client.IsOpen || watch.IsLate)
            return;
        client.BeginOutput();
        if (HasCapacityFor(watch) && client.Shares.Meter.TrySpend(TurnActivity.Notifying, Work.Lookup + change.Value.Length))
        {
            Write(watch, change.Version, change.Exists, change.Version, change.Value);
            client.FlushOutput();
            return;
        }
        MarkLate(watch);
    }

    public void MarkLate(RowWatch watch)
    {
        if (!client.IsOpen || watch.IsLate)
            return;
#if MUTANTS
        if (Mutants.On(Mutant.TypedLastStateMissed))
            return;
#endif
        watch.IsLate = true;
        _late.Enqueue(watch);
        client.ScheduleCatchUp();
    }

    /// <summary>Sends the current state of each late watch, as far as the turn's budget allows.</summary>
    public void SendLate()
    {
        while (client.IsOpen && _late.Count > 0 && HasCapacityFor(_late.Peek()) && client.MayCatchUp())
        {
            var watch = _late.Dequeue();
            if (watch.IsRemoved)
                continue;
            watch.IsLate = false;
            WriteCurrent(watch);
        }
    }

    public void Close()
    {
        client.Frontend.Metrics.Watches -= _watches.Count;
        client.Frontend.RemoveLater(_watches.Values, client.Frontend.Watches.Remove);
    }

    private bool HasCapacityFor(RowWatch watch) => IsUrgent(watch) ? client.AcceptsUrgentFrames : client.EventCapacity > 0;

    private void WriteCurrent(RowWatch watch)
    {
        bool exists = client.Frontend.Store.TryGetRow(watch.Kind, watch.Name, watch.Key, out var row);
        Write(watch, client.Sessions.LastZxid, exists, row.Version, row.Value);
    }

    private void Write(RowWatch watch, long zxid, bool exists, long version, ReadOnlySpan<byte> value)
    {
        watch.SeenChanges = client.Frontend.Watches.Changes;
        int start = client.BeginFrame(MemberFrame.Change, watch.Id, zxid);
        client.Out.Bool(exists);
        client.Out.Int64(version);
        client.Out.Sized(value);
        client.EndFrame(start, IsUrgent(watch));
    }

    /// <summary>Other rows may be large. For example, that of a waiting producer contains its item.</summary>
    private static bool IsUrgent(RowWatch watch) => PacedFrames.IsUrgent(watch.Kind);

    private static long CostOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) => ClientMemory.WatchBytes + name.Length + key.Length;
}
