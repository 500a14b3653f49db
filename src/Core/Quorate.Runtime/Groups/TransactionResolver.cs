using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Finishes cross-partition transactions that their clients have abandoned (transactions.md §4).
/// <code>
/// 1. A partition's leader queries the root about each transaction that has been prepared for a while. The answer is final: an undecided
///    transaction is aborted.
/// 2. The leader finishes the transactions that the root lists as decided but unfinished in its partition, and reports that.
/// 3. The root's leader does this for partitions that are not in the catalog, because they are gone or never existed.
/// </code>
/// </summary>
internal sealed class TransactionResolver(
    SessionHost rootSessions,
    RulesMonitor rules,
    ICatalog catalog,
    InternalClient root,
    IEventLog eventLog
)
{
    private const long CheckIntervalMicros = 50_000;

    /// <summary>The pause before a partition's next batch, if the last one has not finished its first transaction.</summary>
    private const long RetryMicros = 200_000;

    /// <summary>
    /// The age at which a prepared transaction counts as abandoned. Aborting it too early costs the client another attempt. Resolution
    /// starts at most two checks later, which leaves 0.7 of the documented two seconds.
    /// </summary>
    private const long AbandonedMicros = 1_200_000;

    /// <summary>The interval between scans of the root's decisions. No lock waits for a scan, and each takes up to a millisecond.</summary>
    private const long ScanMicros = 1_000_000;

    private readonly SortedDictionary<int, Led> _led = [];
    private readonly SortedDictionary<int, VersionHistory> _histories = [];
    private readonly List<TransactionId> _prepared = [];
    private readonly List<Decided> _decided = [];
    private long _next;
    private long _nextScan;
    private long _rootSeen;
    private long _lastFinished;
    private bool _hasPrepared;
    private TransactionId _reported;

    public long NextWake
    {
        get
        {
            long wake = _hasPrepared ? _next : Instant.Never;
            if (_led.Count == 0)
                return wake; // enumerating allocates
            foreach (var led in _led.Values)
                wake = Math.Min(wake, led.Client.NextWake);
            return wake;
        }
    }

    public void Poll(Instant now, OpenPartitions here)
    {
        _hasPrepared = false;
        foreach (var partition in here.Active)
            _hasPrepared |= MachineOf(partition).HasPrepared;
        if (now.Micros >= _next)
            Check(now, here);
        if (_led.Count == 0)
            return; // enumerating allocates
        foreach (var (number, led) in _led)
            here.Find(number)?.Guarded((led.Client, now), static (_, call) => call.Client.Poll(call.now));
    }

    private void Check(Instant now, OpenPartitions open)
    {
        var here = open.All;
        _next = now.Micros + CheckIntervalMicros;
        _decided.Clear();
        if (now.Micros >= _nextScan && !root.IsPending(_lastFinished) && !rootSessions.IsApplying)
            Scan(now, here);
        if (_led.Count > 0 || _histories.Count > here.Count)
            ForgetAbsent(open);
        if (!_hasPrepared && _decided.Count == 0)
            return; // a version matters only if it was recorded after a transaction was prepared
        for (int i = 0; i < here.Count; i++)
        {
            // Followers keep a history too. Otherwise, each change of leaders would restart the wait.
            if (!_histories.TryGetValue(here[i].Number, out var history))
                _histories.Add(here[i].Number, history = new VersionHistory(AbandonedMicros));
            history.Record(now, here[i].Sessions.LastZxid);
            if (Leads(here[i]) && !here[i].Sessions.IsApplying)
                here[i].Guarded((Watch: this, now), static (p, look) => look.Watch.Check(look.now, p));
        }
    }

    private void Scan(Instant now, IReadOnlyList<Partition> here)
    {
        _nextScan = now.Micros + ScanMicros;
        bool leadsRoot = rootSessions is { Leading: true, Serving: true };
        if (leadsRoot || here.Count > 0)
            catalog.CollectDecided(_rootSeen, _decided);
        _rootSeen = rootSessions.LastZxid;
        if (leadsRoot && _decided.Count > 0)
            ReportUnlisted();
    }

    /// <summary>A decision comes after the catalog has its partitions. One report removes all unlisted partitions from it.</summary>
    private void ReportUnlisted()
    {
        HashSet<int> listed = [.. catalog.Groups.SelectMany(static group => group.Partitions).Select(static p => p.Number)];
        TransactionId? last = null;
        foreach (var (id, partition) in _decided)
        {
            if (id == last || listed.Contains(partition))
                continue;
            ReportFinished(id, partition);
            last = id;
        }
    }

    private void ForgetAbsent(OpenPartitions open)
    {
        foreach (int gone in _led.Keys.Where(n => open.Find(n) is not { } p || !Leads(p)).ToArray())
            _led.Remove(gone);
        foreach (int gone in _histories.Keys.Where(n => open.Find(n) is null).ToArray())
            _histories.Remove(gone);
    }

    private static bool Leads(Partition partition) => partition.Sessions is { Leading: true, Serving: true };

    private static IPreparingMachine MachineOf(Partition partition) => (IPreparingMachine)partition.Sessions.Machine;

    /// <summary>Starts a batch, unless the partition's last one is under way. No partition waits for the batch of another.</summary>
    private void Check(Instant now, Partition partition)
    {
        var machine = MachineOf(partition);
        var led = _led.GetValueOrDefault(partition.Number);
        bool isBusy = led is not null && (led.Client.IsBusy || root.IsPending(led.LastAsk));
        _prepared.Clear();
        if (!isBusy)
            machine.CollectPrepared(_histories[partition.Number].Old, _prepared);
        foreach (var (id, number) in _decided)
        {
            if (number != partition.Number)
                continue;
            if (!machine.IsPrepared(id))
                ReportFinished(id, number);
            else if (!isBusy)
                Resolve(partition, id, happens: true);
        }
        if (_prepared.Count == 0)
            return;
        led = LedOf(partition);
        if (_prepared[0] == led.First && now.Micros < led.RetryAt)
            return;
        led.First = _prepared[0];
        led.RetryAt = now.Micros + RetryMicros;
        foreach (var id in _prepared)
            led.LastAsk = Ask(partition, id);
    }

    private long Ask(Partition partition, TransactionId id)
    {
        Mutants.Run(Mutant.GivenUpUnasked, () => Resolve(partition, id, false), when: !_decided.Contains(new(id, partition.Number)));
        return root.Enqueue(TransactionOperation.Ask, id.Write, code =>
        {
            if (code is AnswerCode.Done or AnswerCode.No)
                Resolve(partition, id, code == AnswerCode.Done);
        });
    }

    private void ReportFinished(TransactionId id, int partition) => _lastFinished = root.Enqueue(TransactionOperation.Finished, w =>
        {
            id.Write(w);
            w.Int32(partition);
        });

    private Led LedOf(Partition partition)
    {
        if (!_led.TryGetValue(partition.Number, out var led))
            _led.Add(partition.Number, led = new Led(new InternalClient(partition.Sessions, rules)));
        return led;
    }

    private void Resolve(Partition partition, TransactionId id, bool happens) =>
        LedOf(partition)
            .Client.Enqueue(
                TransactionOperation.Resolve,
                w =>
                {
                    id.Write(w);
                    w.Bool(happens);
                },
                code =>
                {
                    if (code == AnswerCode.Invalid)
                        ReportStuck(partition.Number, id);
                }
            );

    private void ReportStuck(int partition, TransactionId id)
    {
        if (id == _reported)
            return;
        _reported = id;
        eventLog.Log(
            LogEvent.TransactionStuck,
            Severity.Warning,
            $"partition {partition} cannot finish transaction {id}, whose rows stay locked. "
                + "Finishing a transaction of this size needs release 0.2.0 or later at every member: complete the upgrade"
        );
    }

    /// <summary>The work in a partition that this member leads.</summary>
    private sealed class Led(InternalClient client)
    {
        public InternalClient Client => client;

        /// <summary>Gets or sets the number of the last question of the latest batch, in the root's client.</summary>
        public long LastAsk { get; set; }

        /// <summary>Gets or sets the first transaction of the latest batch.</summary>
        public TransactionId First { get; set; }

        public long RetryAt { get; set; }
    }
}
