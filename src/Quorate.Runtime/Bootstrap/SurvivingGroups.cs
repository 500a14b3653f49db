using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Groups;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>How partitions of groups are read, whose state machines this assembly does not know.</summary>
/// <param name="CatalogueOf">The catalogue in the root's state.</param>
/// <param name="MakeMachine">An empty state of one partition.</param>
internal sealed record GroupReader(Func<IStateMachine, ICatalogue> CatalogueOf, Func<IStateMachine> MakeMachine);

/// <summary>A partition of a group that served, and the copy of it that goes on.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Row">As the catalogue has it.</param>
/// <param name="Copy">Null: there is none.</param>
internal sealed record SurvivingPartition(GroupRow Group, GroupPartition Row, SurvivingReplica? Copy)
{
    /// <summary>Nobody has it after all members are gone, and nobody expects that.</summary>
    public bool IsInMemory => Group.Storage == GroupRow.Memory;
}

/// <summary>
/// What stopped members still hold of partition groups (partitions.md §4.7): a partition goes on with the copy that is furthest.
/// </summary>
internal sealed class SurvivingGroups
{
    private readonly SortedDictionary<int, SurvivingReplica> _copies = [];

    public SurvivingGroups(MemberStore store, IStateMachine root, GroupReader reader, INotes notes)
    {
        Catalogue = reader.CatalogueOf(root);
        Read(store, reader, notes);
        if (store.Mapped is { } mapped) Read(mapped, reader, notes);
    }

    private void Read(MemberStore store, GroupReader reader, INotes notes)
    {
        foreach (var seat in store.Seats.All)
        {
            if (seat.State != SeatState.Begun || Catalogue.IsGone(seat.Partition)) continue;
            try
            {
                var copy = new SurvivingReplica(store, seat.Partition, reader.MakeMachine(), seat.Formed, seat.Epoch, notes);
                if (copy.Sessions.AppliedIndex > 0) _copies.Add(seat.Partition, copy); // else it was to get one, and has nothing yet
            }
            catch (StorageRefusal refusal)
            {
                notes.Note(NoteKind.Damage, 2, $"group {seat.Group}, partition {seat.Partition}: {refusal.Message}");
            }
        }
    }

    public ICatalogue Catalogue { get; }

    /// <summary>Those that served, in the order of their groups.</summary>
    public IEnumerable<SurvivingPartition> All => Catalogue.Groups.Where(static g => g.State == GroupState.Listed)
        .SelectMany(g => g.Partitions.Where(static p => p.State == GroupState.Listed)
        .Select(p => new SurvivingPartition(g, p, _copies.GetValueOrDefault(p.Number))));

    /// <summary>Another member's directory is there, too.</summary>
    public void Add(SurvivingGroups other)
    {
        foreach (var (number, copy) in other._copies)
            if (!_copies.TryGetValue(number, out var known) || IsFurther(copy, known)) _copies[number] = copy;
    }

    /// <summary>The copy was still being made, or its member was left behind: others may have had much that it lacks.</summary>
    public bool MayLack(SurvivingPartition partition)
    {
        if (partition.Copy is not { } copy) return true;
        var (id, directory) = copy.Owner;
        if (partition.Group.Protocol != GroupRow.PrimaryBackup) return !copy.Latest.IsVoter(id, directory);
        return Catalogue.ViewOf(partition.Row.Number) is { } row && View.Decode(row) is { } view
            && !view.InSync.Concat(view.Eligible).Any(s => (s.Id, s.Directory) == (id, directory));
    }

    private static bool IsFurther(SurvivingReplica copy, SurvivingReplica known) =>
        (copy.Sessions.AppliedTerm, copy.Sessions.AppliedIndex).CompareTo((known.Sessions.AppliedTerm, known.Sessions.AppliedIndex)) > 0;
}
