namespace Quorate.Storage;

/// <summary>The assignments of replicas other than the root's. They are saved in the background, one write at a time.</summary>
internal sealed partial class MemberStore
{
    private const long AssignmentRetryMicros = 1_000_000;

    private string Folder => StorePaths.Folder(_root, Identity.Directory);

    private SaveAssignmentsWork? _savingAssignments;
    private long _assignmentsAt;
    private GossipGroupFile? _gossipGroups;

    public required ReplicaAssignments Assignments { get; init; }

    public required HistoryFile History { get; init; }

    /// <summary>Reads the saved list of gossip groups. It is called once, at start-up.</summary>
    public GossipGroupFile OpenGossipGroups()
    {
        _gossipGroups = new GossipGroupFile(_disk, Folder, _eventLog);
        _gossipGroups.Load();
        return _gossipGroups;
    }

    /// <summary>
    /// Frees the log and snapshots of an ended partition. Its assignment must already be durable as Over, or recovery would report the
    /// remains of its log as damage.
    /// </summary>
    public void Forget(int partition)
    {
        Invariant.That(Assignments.IsOver(partition) && Assignments.Saved > 0, "OnlyWhatIsOverIsForgotten", $"partition {partition}");
        Journal.Find(partition)?.Forget();
        Snapshots.Forget(partition);
    }

    /// <summary>Gets the directory id of this store's replica of a partition (partitions.md §4.3).</summary>
    public ulong DirectoryOf(int partition) => Journal.DirectoryOf(partition);

    /// <summary>
    /// Clears what is left of a forgotten partition, so that it can start again empty. Call it until it returns <see langword="true"/>.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="firstBatch">The <see cref="ReplicaAssignment.FirstBatch"/> of the next incarnation.</param>
    public bool TryClear(int partition, out ulong firstBatch)
    {
        Invariant.That(Assignments.IsOver(partition), "OnlyWhatIsOverIsForgotten", $"partition {partition}");
        firstBatch = Journal.DurableNumber + 1;
        // The snapshots come first: one that is just being published still touches the log.
        return Snapshots.TryDrop(partition) && Journal.TryDrop(partition) && Snapshots.TryPurge(partition);
    }

    /// <summary>
    /// Gets or sets whether the cluster has groups. Releases without groups must then refuse this directory, because they would lead the
    /// root while ignoring them.
    /// </summary>
    public bool UsesGroups { get; set; }

    /// <summary>
    /// Gets the highest level of rules that a partition here follows. Older releases would misread its log, so the next turn makes them
    /// refuse this directory.
    /// </summary>
    public RulesLevel RulesInUse => _rules > Identity.Rules ? _rules : Identity.Rules;

    private RulesLevel _rules;

    /// <summary>Raises <see cref="RulesInUse"/> to a level that a partition has applied.</summary>
    public void UseRules(RulesLevel level)
    {
        if (level > _rules)
            _rules = level;
    }

    private void SaveAssignments()
    {
        if (IdentityWriter.IsSaving)
            return;
        IdentityWriter.RaiseFormat(_rules, UsesGroups);
        if (_savingAssignments is not null || Assignments.Saved == Assignments.Version || _now.Micros < _assignmentsAt)
            return;
        _savingAssignments = new SaveAssignmentsWork(Folder, Assignments.Encode(), Assignments.Version);
        _disk.Submit(DiskQueue.Reads, _savingAssignments);
    }

    private bool CompleteAssignments(DiskWork work)
    {
        if (work != _savingAssignments)
            return false;
        _savingAssignments = null;
        if (work.Failure is not { } failure)
        {
            Assignments.Saved = ((SaveAssignmentsWork)work).Version;
            return true;
        }
        _assignmentsAt = _now.Micros + AssignmentRetryMicros;
        _eventLog.Log(
            LogEvent.DiskFailed,
            Severity.Warning,
            $"{StorePaths.Assignments(Folder)} could not be written: {failure.Message}; retrying"
        );
        return true;
    }
}
