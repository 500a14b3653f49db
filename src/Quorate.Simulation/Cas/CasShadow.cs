using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;

namespace Quorate.Simulation.Cas;

/// <summary>
/// Models the registers that would survive a crash in one node's directory. It follows writes and tickets independently of the storage, and
/// reports each durable record to the global invariant checker.
/// </summary>
internal sealed class CasShadow(CasPaxosGlobalInvariants ghost, ReplicaId id, ulong directory)
{
    private readonly SortedDictionary<string, Acceptor> _durable = new(StringComparer.Ordinal);
    private readonly Queue<(Ticket Ticket, Payload Record)> _pending = new();

    public Acceptor? Of(string key) => _durable.TryGetValue(key, out var acceptor) ? acceptor : null;

    public void OnPersist(Ticket ticket, ReadOnlySpan<Entry> entries)
    {
        foreach (var entry in entries)
            if (entry.Kind == EntryKind.Command) _pending.Enqueue((ticket, entry.Payload));
    }

    public void OnDurable(Ticket upTo)
    {
        while (_pending.TryPeek(out var next) && next.Ticket <= upTo)
        {
            _pending.Dequeue();
            string key = RegisterRecord.Read(next.Record, out var acceptor, out var ages);
            if (ages is null) Is(key, acceptor);
        }
    }

    /// <summary>After a start that lost nothing durable: what was durable is there, and of what was not, some first part (storage.md §2). A promise never falls, over a restart neither (P1a).</summary>
    public void OnRecovered(IReadOnlyList<Payload> records)
    {
        _pending.Clear();
        var recovered = new SortedDictionary<string, Acceptor>(StringComparer.Ordinal);
        foreach (var record in records)
        {
            string key = RegisterRecord.Read(record, out var acceptor, out var ages);
            if (ages is not null) continue;
            if (acceptor is { } a) recovered[key] = a;
            else recovered.Remove(key);
        }
        foreach (string key in _durable.Keys.ToList())
            if (!recovered.ContainsKey(key)) Is(key, null, seen: false);
        foreach (var (key, acceptor) in recovered)
        {
            var before = _durable.GetValueOrDefault(key);
            Invariant.That(acceptor.Promised >= before.Promised && acceptor.Accepted >= before.Accepted, "PromisedMonotone", $"{id} {key}: durable was {before.Promised}/{before.Accepted}, recovered is {acceptor.Promised}/{acceptor.Accepted}");
            if (acceptor.Promised != before.Promised || acceptor.Accepted != before.Accepted) Is(key, acceptor);
        }
    }

    // Not seen: what was written and lost to sight with the crash stands between the two.
    private void Is(string key, Acceptor? acceptor, bool seen = true)
    {
        var before = _durable.GetValueOrDefault(key);
        if (!seen) before.Promised = before.Accepted;
        ghost.Recorded(id, directory, key, acceptor, before);
        if (acceptor is { } a) _durable[key] = a;
        else _durable.Remove(key);
    }
}
