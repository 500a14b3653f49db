using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Reconciles this member's replica assignments with the catalog (partitions.md §4).
/// <code>
/// 1. The catalog offers a partition to this directory. The member persists the assignment, and then reports Ready.
/// 2. When all members are ready, the catalog lists the partition, and each member with an assignment starts it.
/// 3. A listed member without an assignment has a new directory, or is the target of a move. The first configuration does not name it,
///    so it has no vote until the partition's leader gives it one.
/// 4. When the group is deleted, the member disconnects the clients, persists the assignment as over, reports Over and frees the space.
///    It does the same without a report when the catalog shows that the replica has moved away.
/// 5. A member that gets such a partition back clears the old data, and joins as in step 3 with a new directory id.
/// </code>
/// </summary>
internal sealed partial class GroupHost
{
    /// <summary>The interval at which a report that had no effect is repeated.</summary>
    private const long RetryMicros = 1_000_000;

    /// <summary>How often a member checks whether the records of an earlier replica are cleared.</summary>
    private const long ClearMicros = 50_000;

    private readonly Dictionary<int, long> _written = []; // the assignment version that must be durable
    private readonly HashSet<string> _unknown = []; // groups of storage levels that this release does not know
    private long _seenCatalog = -1;
    private long _seenSaved = -1;
    private long _reconcileAt = Instant.Never;
    private readonly AssignmentReports _reports;
    private readonly EndedReplicas _ended;

    private void Reconcile(Instant now)
    {
        bool isRootNews = _rootServed != _member.Sessions.Serving;
        if (!isRootNews && _catalog.Version == _seenCatalog && _stores.SavedAssignments == _seenSaved && now.Micros < _reconcileAt)
            return;
        _rootServed = _member.Sessions.Serving;
        _seenCatalog = _catalog.Version;
        _seenSaved = _stores.SavedAssignments;
        _reconcileAt = Instant.Never;
        bool usesGroups = _catalog.Version != 0;
        Mutants.Swap(Mutant.FormatRaisedByHolders, ref usesGroups, _member.Store.Assignments.All.Count > 0);
        _member.Store.UsesGroups |= usesGroups; // before the first one is made (partitions.md §8)
        foreach (var group in _catalog.Groups)
        {
            foreach (var p in group.Partitions)
                Reconcile(now, group, p);
            _reports.Flush();
        }
        foreach (var assignment in _stores.Assignments.ToArray())
            if (assignment.State != AssignmentState.Over && HasEnded(assignment.Partition))
                End(assignment, "the partition was deleted");
        if (_ended.Poll())
            _reconcileAt = Math.Min(_reconcileAt, now.Micros + ClearMicros);
        FindUnlisted();
    }

    private void Reconcile(Instant now, GroupRow group, GroupPartition p)
    {
        var self = _member.Options.Self;
        var assignment = _stores.FindAssignment(p.Number);
        bool isNamed = p.Names(self);
        if (assignment is null && !isNamed)
            return;
        if (!GroupStores.Knows(group.Storage))
        {
            LogUnknownStorage(group);
            return;
        }
        if (_stores.FindStore(group) is not { } store)
        {
            _reconcileAt = Math.Min(_reconcileAt, now.Micros + RetryMicros);
            return;
        }
        ulong first = _stores.DirectoryOf(group);
        ulong held = first + (assignment?.Incarnation ?? 0);
        ulong directory = p.DirectoryOf(self, held);
        bool hasReportedOver = p.HasReportedOver(self);
        bool isFounder = p.Formed.Names(self, directory);
        bool hasLeft = assignment is not null && directory != held;
        bool joins = !isFounder && (p.Present.Find(self) is not null || (p.Incoming?.Id == self && p.Incoming.Directory == directory));
        switch (p.StateIn(group))
        {
            case GroupState.Offered when isFounder && assignment is null:
                Write(store, AssignmentOf(group, p, AssignmentState.Offered));
                break;
            case GroupState.Offered
                when isFounder && !hasReportedOver && assignment is { State: AssignmentState.Offered } && IsWritten(p.Number):
                Report(now, GroupOperation.Ready, p.Number, directory);
                break;
            case GroupState.Listed when hasLeft && MustKeep(p.Number):
                break;
            case GroupState.Listed when hasLeft || (assignment is null && joins):
                if (assignment is { State: not AssignmentState.Over })
                    End(assignment, "this member's replica has moved to another member");
                else if (joins)
                    Join(now, store, AssignmentOf(group, p, AssignmentState.Begun) with { Incarnation = (uint)(directory - first) });
                break;
            case GroupState.Listed when assignment is { State: AssignmentState.Offered }:
                if (!TrySpendOnStart(now))
                    break;
                Write(store, assignment with { State = AssignmentState.Begun });
                Begin(now, assignment, store);
                break;
            case GroupState.Listed when assignment is { State: AssignmentState.Begun } && !isNamed:
                Report(now, GroupOperation.Stray, p.Number, directory);
                break;
            case GroupState.Listed
                when assignment is { State: AssignmentState.Begun } && IsWritten(p.Number) && IsUnknown(p.Number) && !isFounder:
                if (TrySpendOnStart(now))
                    Begin(now, assignment, store);
                break;
            case GroupState.Leaving when assignment is { State: not AssignmentState.Over }:
                End(assignment, RemovalReasonOf(group));
                break;
            case GroupState.Leaving when isNamed && !hasReportedOver && (assignment is null || IsWritten(p.Number)):
                Report(now, GroupOperation.Over, p.Number, directory, assignment?.Epoch ?? 0);
                break;
        }
    }

    /// <summary>Determines whether another partition may start in this turn. Otherwise, it starts in a later one.</summary>
    private bool TrySpendOnStart(Instant now)
    {
        if (_member.Meter.TrySpend(TurnActivity.Upkeep, Work.Partition))
            return true;
        _reconcileAt = now.Micros;
        return false;
    }

    /// <summary>Writes the assignment of a joining replica, after the records of an earlier replica have been cleared.</summary>
    private void Join(Instant now, MemberStore store, ReplicaAssignment assignment)
    {
        if (store.Assignments.Find(assignment.Partition) is null)
            Write(store, assignment);
        else if (!_ended.Contains(assignment.Partition) && store.TryClear(assignment.Partition, out ulong firstBatch))
            Write(store, assignment with { FirstBatch = firstBatch });
        else
            _reconcileAt = Math.Min(_reconcileAt, now.Micros + ClearMicros);
    }

    /// <summary>Determines whether a history conflict has stopped a replica, whose data is then kept (history.md §4).</summary>
    private bool MustKeep(int partition)
    {
        bool isStopped = Find(partition) is { History.IsStopped: true };
        Mutants.Swap(Mutant.StoppedReplicaMovedAway, ref isStopped, false);
        return isStopped;
    }

    private bool IsUnknown(int partition) => Find(partition) is null && FindClosed(partition) is null;

    private static string RemovalReasonOf(GroupRow group) =>
        group.State == GroupState.Leaving
            ? "the partition was deleted"
            : "too many members lost the partition's data when they restarted, so the partition restarts empty";

    private bool HasEnded(int partition)
    {
        bool isGone = _catalog.IsGone(partition);
        Mutants.Swap(
            Mutant.MissingGroupEnds,
            ref isGone,
            isGone || !_catalog.Groups.Any(g => g.Partitions.Any(p => p.Number == partition))
        );
        return isGone;
    }

    private static ReplicaAssignment AssignmentOf(GroupRow group, GroupPartition p, AssignmentState state)
    {
        var formed = p.Formed;
        Mutants.Swap(Mutant.JoinerTakesItselfForFounder, ref formed, p.Wanted);
        return CatalogAssignments.Of(group, p, state, formed);
    }

    private void Write(MemberStore store, ReplicaAssignment assignment) =>
        _written[assignment.Partition] = store.Assignments.Set(assignment);

    private void LogUnknownStorage(GroupRow group)
    {
        if (_unknown.Add(group.Name))
            _io.Notes.Log(
                LogEvent.MemberOutdated,
                Severity.Error,
                $"group {group.Name} needs the storage level {group.Storage}, which this release does not support: upgrade this member"
            );
    }

    private bool IsWritten(int partition)
    {
        bool isWritten = _written.GetValueOrDefault(partition) <= _stores.StoreOf(partition).Assignments.Saved;
        Mutants.Swap(Mutant.SeatSaidUnwritten, ref isWritten, true);
        return isWritten;
    }

    private void Report(Instant now, GroupOperation operation, int partition, ulong directory, uint epoch = 0)
    {
        _reconcileAt = Math.Min(_reconcileAt, now.Micros + RetryMicros);
        _reports.Add(operation, partition, directory, epoch);
    }

    private void End(ReplicaAssignment assignment, string reason)
    {
        uint epoch = assignment.Epoch;
        if (Find(assignment.Partition) is { } partition)
        {
            epoch = EpochAbove(partition, assignment.Epoch);
            DisconnectClients(partition);
            _open.Remove(partition);
            _links.Leave(partition);
        }
        else if (_closed.Remove(assignment.Partition, out var closed))
        {
            epoch = closed.Epoch;
            AnnounceClosed();
        }
        Write(_stores.StoreOf(assignment.Partition), assignment with { State = AssignmentState.Over, Epoch = epoch });
        _ended.Add(assignment.Partition);
        _io.Notes.Log(LogEvent.Configuration, Severity.Info, $"group {assignment.Group}, partition {assignment.Partition}: {reason}");
    }

    /// <summary>
    /// Returns an epoch above every version that this log can have issued: the applied epoch, plus one for each unapplied entry.
    /// </summary>
    private static uint EpochAbove(Partition partition, uint first)
    {
        ulong term = Math.Max(first + partition.Status.Term, partition.Sessions.Table.Epoch);
        return (uint)Math.Min(term + (ulong)partition.Host!.Unapplied + 1, uint.MaxValue / 2);
    }
}
