using Quorate.Kernel.Typed;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Finishes transactions that span partitions when their client does not (transactions.md §4).
/// <code>
/// 1. Whoever leads a partition asks the root about each transaction that has waited there for a while. The root's answer is a decision:
///    what was undecided never happens from then on.
/// 2. Whoever leads a partition finishes what the root lists as decided and not finished by it, and then says so.
/// 3. Whoever leads the root says it for partitions that are gone.
/// </code>
/// </summary>
internal sealed class TransactionWatch(Member member, ICatalogue catalogue, OwnClient root)
{
    /// <summary>
    /// What waits at two looks so far apart has lost its client, or its client is slow. Asking too early costs it a new attempt.
    /// </summary>
    private const long LookMicros = 1_000_000;

    private readonly SortedDictionary<int, OwnClient> _clients = [];
    private readonly Dictionary<int, long> _seen = [];
    private readonly List<TransactionId> _prepared = [];
    private readonly List<Decided> _decided = [];
    private long _next, _rootSeen;

    /// <summary>
    /// The root has answered all words of earlier looks. Asked once a look: else one word would keep all others of this look back, and what
    /// killed clients leave would be finished at one a second.
    /// </summary>
    private bool _maySay;

    public long NextWake
    {
        get
        {
            long wake = Instant.Never;
            if (_clients.Count == 0) return wake; // to walk over them costs an object
            foreach (var client in _clients.Values) wake = Math.Min(wake, client.NextWake);
            return wake;
        }
    }

    public void Pump(Instant now, IReadOnlyList<Partition> here)
    {
        if (now.Micros >= _next) Look(now, here); // apart: its lambdas would cost every turn an object
        foreach (var partition in here)
            if (_clients.Count > 0 && _clients.TryGetValue(partition.Number, out var client))
                partition.Within((client, now), static (_, say) => say.client.Pump(say.now));
    }

    private void Look(Instant now, IReadOnlyList<Partition> here)
    {
        _next = now.Micros + LookMicros;
        _maySay = !root.IsBusy;
        _decided.Clear();
        if (catalogue.Version != 0) catalogue.CollectDecided(_rootSeen, _decided);
        _rootSeen = member.Sessions.LastZxid;
        foreach (int gone in _clients.Keys.Where(n => !here.Any(p => p.Number == n && Leads(p))).ToArray()) _clients.Remove(gone);
        foreach (var partition in here)
        {
            if (!Leads(partition)) _seen.Remove(partition.Number);
            else partition.Within(this, static (p, watch) => watch.Look(p));
        }
        if (!member.Sessions.Leading || !_maySay) return;
        foreach (var (id, partition) in _decided)
            if (catalogue.IsGone(partition)) SayFinished(id, partition);
    }

    private static bool Leads(Partition partition) => partition.Sessions is { Leading: true, Serving: true };

    private void Look(Partition partition)
    {
        if (_clients.TryGetValue(partition.Number, out var client) && client.IsBusy) return; // all of it would be said again
        var machine = (IPreparingMachine)partition.Sessions.Machine;
        _prepared.Clear();
        machine.CollectPrepared(_seen.GetValueOrDefault(partition.Number), _prepared);
        _seen[partition.Number] = partition.Sessions.LastZxid;
        foreach (var (id, number) in _decided)
        {
            if (number != partition.Number) continue;
            if (machine.IsPrepared(id)) Resolve(partition, id, happens: true);
            else if (_maySay) SayFinished(id, number);
            _prepared.Remove(id);
        }
#if MUTANTS
        if (Mutants.On(Mutant.GivenUpUnasked))
            foreach (var id in _prepared) Resolve(partition, id, happens: false);
#endif
        if (!_maySay) return;
        foreach (var id in _prepared)
            root.Say(TransactionOperation.Ask, id.Write, code =>
            {
                if (code is AnswerCode.Done or AnswerCode.No) Resolve(partition, id, code == AnswerCode.Done);
            });
    }

    private void SayFinished(TransactionId id, int partition) => root.Say(TransactionOperation.Finished, w =>
    {
        id.Write(w);
        w.Int32(partition);
    });

    private void Resolve(Partition partition, TransactionId id, bool happens)
    {
        if (!_clients.TryGetValue(partition.Number, out var client))
            _clients.Add(partition.Number, client = new OwnClient(partition.Sessions, member.Rules));
        client.Say(TransactionOperation.Resolve, w =>
        {
            id.Write(w);
            w.Bool(happens);
        });
    }
}
