using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Cas;

/// <summary>
/// Models the registers that would survive a crash in one node's directory. It follows writes and tickets independently of the storage, and
/// reports each durable record to the global invariant checker.
/// </summary>
internal sealed class CasShadow(CasPaxosGlobalInvariants invariants, ReplicaId id, ulong directory)
{
    private readonly SortedDictionary<string, Acceptor> _durable = new(StringComparer.Ordinal);
    private readonly Queue<(Ticket Ticket, Payload Record)> _pending = new();

    public Acceptor? Of(string key) => _durable.TryGetValue(key, out var acceptor) ? acceptor : null;

    public void OnPersist(Ticket ticket, ReadOnlySpan<Entry> entries)
    {
        foreach (var entry in entries)
            if (entry.Kind == EntryKind.Command)
                _pending.Enqueue((ticket, entry.Payload));
    }

    public void OnDurable(Ticket upTo)
    {
        while (_pending.TryPeek(out var next) && next.Ticket <= upTo)
        {
            _pending.Dequeue();
            string key = RegisterRecord.Read(next.Record, out var acceptor, out var ages);
            if (ages is null)
                Record(key, acceptor);
        }
    }

    /// <summary>
    /// Checks that recovery did not lower a promise or a vote (storage.md §2, P1a), and adopts the pending writes that survived.
    /// </summary>
    public void OnRecovered(IReadOnlyList<Payload> records)
    {
        _pending.Clear();
        var recovered = new SortedDictionary<string, Acceptor>(StringComparer.Ordinal);
        foreach (var record in records)
        {
            string key = RegisterRecord.Read(record, out var acceptor, out var ages);
            if (ages is not null)
                continue;
            if (acceptor is { } a)
                recovered[key] = a;
            else
                recovered.Remove(key);
        }
        foreach (string key in _durable.Keys.ToList())
            if (!recovered.ContainsKey(key))
                Record(key, null, seen: false);
        foreach (var (key, acceptor) in recovered)
        {
            var before = _durable.GetValueOrDefault(key);
            Invariant.That(
                acceptor.Promised >= before.Promised && acceptor.Accepted >= before.Accepted,
                "PromisedMonotone",
                $"{id} stored {before.Promised}/{before.Accepted} for {key}, but recovered {acceptor.Promised}/{acceptor.Accepted}"
            );
            if (acceptor.Promised != before.Promised || acceptor.Accepted != before.Accepted)
                Record(key, acceptor);
        }
    }

    // If seen is false, the crash hid the writes between the previous state and this one.
    private void Record(string key, Acceptor? acceptor, bool seen = true)
    {
        var before = _durable.GetValueOrDefault(key);
        if (!seen)
            before.Promised = before.Accepted;
        invariants.Recorded(id, directory, key, acceptor, before);
        if (acceptor is { } a)
            _durable[key] = a;
        else
            _durable.Remove(key);
    }
}
