using Quorate.Runtime.History;
using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>Observes the entries that a replica applies, in order. It must not change anything.</summary>
internal interface IApplyObserver
{
    /// <summary>Called after an entry was applied. Its position and checksum are valid, but its payload may be gone.</summary>
    void OnApplied(in EntryView entry);

    /// <summary>Called between the commands of a PBFT slot, whose responses do not wait for its end.</summary>
    void OnCommandApplied() { }

    void OnInstalled(in SnapshotIdentity snapshot);
}

/// <summary>
/// Applies decided entries to the state, in order and as far as the meter allows. Entries that are no longer in memory are read in the
/// background, so that a turn never waits for the disk (DESIGN §4).
/// </summary>
internal sealed class EntryApplier(CoreDriver driver, PartitionLog log, IReplicaState state, ReplicaHistory history, TurnMeter meter)
{
    /// <summary>The payload bytes and entries that are fetched from the disk at once.</summary>
    private const int FetchBytes = 256 * 1024,
        FetchEntries = 4096;

    private readonly IReplicaState _state = state;
    private readonly EntryFetch _fetch = new(log);
    private TurnMeter.Claim _claim;

    /// <summary>The turn that completed an entry of several turns. The clients that it has kept waiting go before the next one.</summary>
    private long _completedInTurn = -1;

    /// <summary>The entry that is being applied over several turns.</summary>
    private (long Index, ulong Term, EntryKind Kind, uint Checksum) _unfinished;

    /// <summary>Gets or sets a receiver of the entries other than the state, as in a Byzantine group. It adds them to the history.</summary>
    public IEntryTarget? Target { get; set; }

    public IApplyObserver? Observer { get; set; }

    /// <inheritdoc cref="IEntryTarget.IsBusy"/>
    public bool IsBusy => Receiver.IsBusy;

    private IEntryTarget Receiver => Target ?? _state;

    /// <summary>Gets the index up to which entries are decided.</summary>
    public long DeliveredIndex { get; private set; }

    /// <summary>Gets the payload bytes that were applied since the start.</summary>
    public long AppliedBytes { get; private set; }

    /// <summary>Gets the number of entries that are decided but not applied yet.</summary>
    public long Unapplied => Math.Max(0, DeliveredIndex - _state.AppliedIndex);

    /// <summary>Gets a value indicating whether the next entry is being read. The completion wakes the event loop.</summary>
    public bool WaitsForDisk => _fetch.IsReading && _fetch.Covers(_state.AppliedIndex + 1);

    public void Deliver(long last) => DeliveredIndex = Math.Max(DeliveredIndex, last);

    /// <summary>Forgets the decided entries and a partly applied one, because the state is replaced.</summary>
    public void Reset(long deliveredIndex)
    {
        _unfinished = default;
        DeliveredIndex = deliveredIndex;
    }

    /// <summary>Applies as many entries as the meter allows, and returns their number. The state must not be busy.</summary>
    public int ApplyDelivered()
    {
        int count = 0;
        while (_state.AppliedIndex < DeliveredIndex && !driver.IsSuspended && _completedInTurn != meter.Turn && MayStep())
        {
            if (!TryNext(out var entry))
                break;
            if (Target is null)
                history.Add(entry.Term, entry.Kind, LogHistory.ContentOf(entry));
            Receiver.Apply(entry);
            AppliedBytes += entry.Payload.Length;
            meter.Spend(Work.Request + entry.Payload.Length);
            if (IsBusy)
            {
                _unfinished = (entry.Index, entry.Term, entry.Kind, entry.Checksum);
                return count + 1; // Continue ends the batch
            }
            Observer?.OnApplied(entry);
            count++;
        }
        if (count > 0)
            EndBatch();
        return count;
    }

    /// <summary>Continues an entry that takes several turns. It counts as applied after its last slice.</summary>
    public void Continue()
    {
        if (!IsBusy)
            return;
        while (IsBusy && MayStep())
            Receiver.Continue();
        if (IsBusy || _unfinished.Index == 0)
            return;
        _completedInTurn = meter.Turn;
        var (index, term, kind, checksum) = _unfinished;
        _unfinished = default;
        Observer?.OnApplied(
            new EntryView
            {
                Index = index,
                Term = term,
                Kind = kind,
                Checksum = checksum,
            }
        );
        EndBatch();
    }

    public void TrimBuffers(int max)
    {
        if (!_fetch.Covers(_state.AppliedIndex + 1))
            _fetch.Trim(max);
    }

    private bool MayStep() => !_state.IsCongested && meter.MayStep(TurnActivity.Applying, ref _claim);

    private void EndBatch()
    {
        _state.EndApply();
        driver.Notify(new Applied(_state.AppliedIndex));
    }

    /// <summary>Gets the next entry to apply. Returns false while it is being read from the disk.</summary>
    private bool TryNext(out EntryView entry)
    {
        long index = _state.AppliedIndex + 1;
        var read = _fetch.Read(index, out entry);
        if (read == EntryRead.Later && !_fetch.IsReading && log.MayRead)
        {
            long max = Math.Min(DeliveredIndex, index + FetchEntries - 1);
            _fetch.Begin(index, Math.Min(max, log.Map.LastWithin(index, Math.Min(FetchBytes, log.ReadAheadBytes))));
            read = _fetch.Read(index, out entry);
        }
        if (read == EntryRead.Gone)
            throw new InvariantException("DeliveredReadable", $"entry {index} was delivered and cannot be read from the journal");
        return read == EntryRead.Here;
    }
}
