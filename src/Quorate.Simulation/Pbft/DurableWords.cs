using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Models the node state that would survive a crash: its view, the end of its log, and every statement in its records. It persists across
/// restarts of the same directory.
/// </summary>
internal sealed class DurableWords(Action<PreparedCertificate> prepared)
{
    private readonly Queue<Verb> _pending = new();
    private readonly Queue<PbftRecord?> _said = new();
    private readonly HashSet<PbftFact> _facts = [];
    private long _records;

    public Promise Promise { get; private set; }
    public long Last { get; private set; }

    public bool Has(PbftFact fact) => _facts.Contains(fact);

    public void Persists(in Verb verb, ReadOnlySpan<Entry> entries)
    {
        _pending.Enqueue(verb);
        _said.Enqueue(verb.Persist == PersistKind.Record ? PbftRecord.Read(entries[0].Payload) ?? throw new BreachException("RecordsCanBeRead", $"record {verb.First} is none") : null);
    }

    public void Advance(Ticket durable)
    {
        while (_pending.TryPeek(out var verb) && verb.Ticket <= durable)
        {
            _pending.Dequeue();
            Take(verb, _said.Dequeue());
        }
    }

    /// <summary>A start: everything that was durable must be there; what was on its way may be.</summary>
    public void Recovered(string who, Recovered recovered)
    {
        _pending.Clear();
        _said.Clear();
        if (recovered.Promise.Term < Promise.Term) throw new BreachException("DurableForEver", $"{who} was in view {View.Unpack(Promise.Term)}, and comes back in {View.Unpack(recovered.Promise.Term)}");
        if (recovered.Log.Last < Last) throw new BreachException("DurableForEver", $"{who} had {Last} decisions, and comes back with {recovered.Log.Last}");
        long records = recovered.FirstRecord + recovered.Records.Count - 1;
        if (records < _records && !recovered.RecordsLost) throw new BreachException("DurableForEver", $"{who} had {_records} records, and comes back with {records}");
        (Promise, Last, _records) = (recovered.Promise, recovered.Log.Last, Math.Max(records, _records));
        foreach (var record in recovered.Records) Say(PbftRecord.Read(record)!);
    }

    private void Take(in Verb verb, PbftRecord? record)
    {
        if (verb.Persist == PersistKind.Promise || verb is { Persist: PersistKind.Switch } && verb.Promise != default) Promise = verb.Promise;
        switch (verb.Persist)
        {
            case PersistKind.Append or PersistKind.Put: Last = Math.Max(Last, verb.First + verb.EntryCount - 1); break;
            case PersistKind.Switch: Last = Math.Max(Last, verb.Snapshot.Index); break;
            case PersistKind.Record:
                _records = verb.First;
                Say(record!);
                break;
            default: break;
        }
    }

    private void Say(PbftRecord record)
    {
        foreach (var fact in PbftFact.Of(record)) _facts.Add(fact);
        if (record is PreparedRecord p) prepared(p.Certificate);
    }
}
