using Quorate.Protocols.Pbft;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Models the node state that would survive a crash: its view, the end of its log, and every statement in its records. It persists across
/// restarts of the same directory.
/// </summary>
internal sealed class PbftDurableState(Action<PreparedCertificate> prepared)
{
    private readonly Queue<(OutboxAction Action, PbftRecord? Record)> _pending = new();
    private readonly HashSet<PbftFact> _facts = [];
    private long _records;

    public Promise Promise { get; private set; }
    public long Last { get; private set; }

    public bool Has(PbftFact fact) => _facts.Contains(fact);

    public void Persists(in OutboxAction action, ReadOnlySpan<Entry> entries)
    {
        var record =
            action.Persist != PersistKind.Record
                ? null
                : PbftRecord.Read(entries[0].Payload)
                    ?? throw new BreachException("RecordsCanBeRead", $"cannot decode record {action.First}");
        _pending.Enqueue((action, record));
    }

    public void Advance(Ticket durable)
    {
        while (_pending.TryPeek(out var next) && next.Action.Ticket <= durable)
        {
            _pending.Dequeue();
            Take(next.Action, next.Record);
        }
    }

    /// <summary>Checks that recovery returned everything that was durable. Pending writes may also have survived.</summary>
    public void Recovered(string who, Recovered recovered)
    {
        _pending.Clear();
        if (recovered.Promise.Term < Promise.Term)
            throw new BreachException(
                "DurableForEver",
                $"{who} was in view {View.Unpack(Promise.Term)}, but recovered view {View.Unpack(recovered.Promise.Term)}"
            );
        if (recovered.Log.Last < Last)
            throw new BreachException("DurableForEver", $"{who} had {Last} decisions, but recovered only {recovered.Log.Last}");
        long records = recovered.FirstRecord + recovered.Records.Count - 1;
        if (records < _records && !recovered.RecordsLost)
            throw new BreachException("DurableForEver", $"{who} had {_records} records, but recovered only {records}");
        (Promise, Last, _records) = (recovered.Promise, recovered.Log.Last, Math.Max(records, _records));
        foreach (var record in recovered.Records)
            AddStatement(PbftRecord.Read(record)!);
    }

    private void Take(in OutboxAction action, PbftRecord? record)
    {
        if (action.Persist == PersistKind.Promise || action is { Persist: PersistKind.Switch } && action.Promise != default)
            Promise = action.Promise;
        switch (action.Persist)
        {
            case PersistKind.Append or PersistKind.Put:
                Last = Math.Max(Last, action.First + action.EntryCount - 1);
                break;
            case PersistKind.Switch:
                Last = Math.Max(Last, action.Snapshot.Index);
                break;
            case PersistKind.Record:
                _records = action.First;
                AddStatement(record!);
                break;
        }
    }

    private void AddStatement(PbftRecord record)
    {
        foreach (var fact in PbftFact.Of(record))
            _facts.Add(fact);
        if (record is PreparedRecord p)
            prepared(p.Certificate);
    }
}
