using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Groups;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>Supplies the state machines that recovery needs to read groups, which this assembly does not reference.</summary>
/// <param name="CatalogOf">Gets the catalog in the root's state.</param>
/// <param name="MakeMachine">Creates the empty state machine of a partition.</param>
internal sealed record GroupReader(Func<IStateMachine, ICatalog> CatalogOf, Func<IStateMachine> MakeMachine);

/// <summary>A partition that was serving, and the copy from which it is recovered.</summary>
/// <param name="Copy">The surviving copy, or <see langword="null"/> if there is none.</param>
internal sealed record SurvivingPartition(GroupRow Group, GroupPartition Row, SurvivingReplica? Copy)
{
    /// <summary>Gets a value indicating whether the partition was kept in memory, so that no copy is expected.</summary>
    public bool IsInMemory => Group.Storage == GroupRow.Memory;
}

/// <summary>
/// The group partitions that stopped members still hold (partitions.md §4.7). Each partition is recovered from its newest copy.
/// </summary>
internal sealed class SurvivingGroups
{
    private readonly SortedDictionary<int, SurvivingReplica> _copies = [];

    public SurvivingGroups(MemberStore store, IStateMachine root, GroupReader reader, IEventLog eventLog)
    {
        Catalog = reader.CatalogOf(root);
        Read(store, store, reader, eventLog);
        if (store.Mapped is { } mapped)
            Read(mapped, store, reader, eventLog);
    }

    private void Read(MemberStore store, MemberStore memberStore, GroupReader reader, IEventLog eventLog)
    {
        foreach (var assignment in store.Assignments.All)
        {
            if (assignment.State != AssignmentState.Begun || Catalog.IsGone(assignment.Partition))
                continue;
            try
            {
                var copy = new SurvivingReplica(
                    store,
                    assignment.Partition,
                    reader.MakeMachine(),
                    assignment.Formed,
                    assignment.Epoch,
                    eventLog,
                    memberStore
                );
                if (copy.Sessions.AppliedIndex > 0)
                    _copies.Add(assignment.Partition, copy); // otherwise it was joining and has no data yet
            }
            catch (StorageRefusal refusal)
            {
                eventLog.Log(
                    LogEvent.Damage,
                    Severity.Warning,
                    $"group {assignment.Group}, partition {assignment.Partition}: {refusal.Message}"
                );
            }
        }
    }

    public ICatalog Catalog { get; internal set; }

    /// <summary>Gets the partitions that were serving, ordered by group.</summary>
    public IEnumerable<SurvivingPartition> All =>
        Catalog
            .Groups.Where(static g => g.State == GroupState.Listed)
            .SelectMany(g =>
                g.Partitions.Where(static p => p.State == GroupState.Listed)
                    .Select(p => new SurvivingPartition(g, p, _copies.GetValueOrDefault(p.Number)))
            );

    /// <summary>Merges the copies from another member's data directory.</summary>
    /// <param name="other">The other member's copies.</param>
    /// <param name="prefersNewer">Whether they replace older ones, or only supply missing partitions.</param>
    public void Add(SurvivingGroups other, bool prefersNewer)
    {
        foreach (var (number, copy) in other._copies)
            if (!_copies.TryGetValue(number, out var known) || (prefersNewer && copy.IsNewerThan(known)))
                _copies[number] = copy;
    }

    /// <summary>Determines whether the other member has a conflicting history in any partition (history.md §2).</summary>
    public bool ConflictsWith(SurvivingGroups other) =>
        All.Any(p =>
            other._copies.TryGetValue(p.Row.Number, out var theirs)
            && p.Copy?.ConflictsWith(theirs, mayRollBack: p.Group.Protocol == GroupRow.PrimaryBackup) == true
        );

    /// <summary>Determines whether the copy may lack committed data, because it was still joining or had fallen out of sync.</summary>
    public bool MayBeIncomplete(SurvivingPartition partition)
    {
        if (partition.Copy is not { } copy)
            return true;
        var (id, directory) = copy.Owner;
        if (partition.Group.Protocol != GroupRow.PrimaryBackup)
            return !copy.Latest.IsVoter(id, directory);
        return Catalog.ViewOf(partition.Row.Number) is { } row
            && View.Decode(row) is { } view
            && !view.InSync.Concat(view.Eligible).Any(s => (s.Id, s.Directory) == (id, directory));
    }
}
