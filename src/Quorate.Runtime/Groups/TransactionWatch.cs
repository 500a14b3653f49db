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
    private const long LookMicros = 200_000;

    /// <summary>
    /// A transaction that has been prepared for this long has lost its client, or its client is slow. Aborting it too early costs the
    /// client another attempt. With the delay until the next look, this leaves about half a second of the two that are documented.
    /// </summary>
    private const long AbandonedMicros = 1_200_000;

    /// <summary>The interval between scans of the root's decisions. No lock waits for a scan, and each takes up to a millisecond.</summary>
    private const long ScanMicros = 1_000_000;

    private readonly SortedDictionary<int, OwnClient> _clients = [];
    private readonly SortedDictionary<int, VersionHistory> _histories = [];
    private readonly List<TransactionId> _prepared = [];
    private readonly List<Decided> _decided = [];
    private long _next, _nextScan, _rootSeen;
    private TransactionId _reported;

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
        if (now.Micros >= _next) Look(now, here);
        foreach (var partition in here)
            if (_clients.Count > 0 && _clients.TryGetValue(partition.Number, out var client))
                partition.Within((client, now), static (_, say) => say.client.Pump(say.now));
    }

    private void Look(Instant now, IReadOnlyList<Partition> here)
    {
        _next = now.Micros + LookMicros;
        _maySay = !root.IsBusy;
        _decided.Clear();
        if (now.Micros >= _nextScan)
        {
            _nextScan = now.Micros + ScanMicros;
            if (catalogue.Version != 0) catalogue.CollectDecided(_rootSeen, _decided);
            _rootSeen = member.Sessions.LastZxid;
        }
        if (_clients.Count > 0 || _histories.Count > here.Count) ForgetAbsent(here);
        for (int i = 0; i < here.Count; i++)
        {
            // Followers keep a history too. Otherwise, each change of leaders would restart the wait.
            if (!_histories.TryGetValue(here[i].Number, out var history))
                _histories.Add(here[i].Number, history = new VersionHistory(AbandonedMicros));
            history.Record(now, here[i].Sessions.LastZxid);
            if (Leads(here[i])) here[i].Within(this, static (p, watch) => watch.Look(p));
        }
        if (!member.Sessions.Leading || !_maySay) return;
        foreach (var (id, partition) in _decided)
            if (catalogue.IsGone(partition)) SayFinished(id, partition);
    }

    private void ForgetAbsent(IReadOnlyList<Partition> here)
    {
        foreach (int gone in _clients.Keys.Where(n => !here.Any(p => p.Number == n && Leads(p))).ToArray()) _clients.Remove(gone);
        foreach (int gone in _histories.Keys.Where(n => !here.Any(p => p.Number == n)).ToArray()) _histories.Remove(gone);
    }

    private static bool Leads(Partition partition) => partition.Sessions is { Leading: true, Serving: true };

    private void Look(Partition partition)
    {
        if (_clients.TryGetValue(partition.Number, out var client) && client.IsBusy) return; // all of it would be said again
        var machine = (IPreparingMachine)partition.Sessions.Machine;
        _prepared.Clear();
        machine.CollectPrepared(_histories[partition.Number].Old, _prepared);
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
        }, code =>
        {
            if (code == AnswerCode.Invalid) ReportStuck(partition.Number, id);
        });
    }

    private void ReportStuck(int partition, TransactionId id)
    {
        if (id == _reported) return;
        _reported = id;
        member.Notes.Note(NoteKind.TransactionStuck, 2, $"partition {partition} cannot finish transaction {id}, whose rows stay locked. "
            + "A very large transaction is finished once all members run release 0.2.0 or later: complete the upgrade");
    }
}
