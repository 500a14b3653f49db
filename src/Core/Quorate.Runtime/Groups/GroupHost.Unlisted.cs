using Quorate.Storage;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Tracks partitions that members hold but the catalog does not list, because an operator accepted a loss in the root (partitions.md §4.4).
/// They are kept. Their numbers are never reused, because members would confuse the partitions. Their group names are not reused either,
/// because clients may still hold locks there.
/// </summary>
internal sealed partial class GroupHost
{
    private (int Partition, string Group)[] _unlisted = [];
    private bool _rootServed;

    /// <summary>Gets a number above all unlisted partitions that any member holds, or 0 if there are none.</summary>
    public int AboveUnlisted
    {
        get
        {
            int above = 0;
            foreach (var (_, partition, _) in AllUnlisted)
                above = Math.Max(above, partition + 1);
            Mutants.Swap(Mutant.LostNumbersGivenAgain, ref above, 0);
            return above;
        }
    }

    /// <summary>Returns why a group of this name cannot be created, or null. The text is replicated in the catalog.</summary>
    public string? ValidateName(string group)
    {
        foreach (var (at, partition, name) in AllUnlisted)
            if (name.Equals(group, StringComparison.OrdinalIgnoreCase))
                return $"member {at.Value} holds partition {partition} of an earlier group of this name, which the catalogue has lost: "
                    + "delete this one, and take another name";
        return null;
    }

    private IEnumerable<(ReplicaId At, int Partition, string Group)> AllUnlisted
    {
        get
        {
            foreach (var (partition, group) in _unlisted)
                yield return (_member.Options.Self, partition, group);
            foreach (var m in _member.Sessions.Configuration.Members)
            foreach (var (partition, group) in _member.Facts.Of(m.Id)?.Unlisted ?? [])
                yield return (m.Id, partition, group);
        }
    }

    /// <summary>Updates the unlisted partitions, but only while the root serves, because its state may otherwise be outdated.</summary>
    private void FindUnlisted()
    {
        if (!_member.Sessions.Serving)
            return;
        HashSet<int> listed = [.. _catalog.Groups.SelectMany(static g => g.Partitions).Select(static p => p.Number)];
        var unlisted = _stores.Assignments.Where(s => IsUnlisted(s, listed)).Select(static s => (s.Partition, s.Group)).ToArray();
        if (unlisted.AsSpan().SequenceEqual(_unlisted))
            return;
        foreach (var (partition, group) in unlisted.Except(_unlisted))
            _io.Notes.Log(
                LogEvent.Configuration,
                Severity.Warning,
                $"group {group}, partition {partition}: the partition is no longer in the group catalog. Its data is kept at this member, "
                    + "but only clients that already know the partition can reach it"
            );
        _unlisted = unlisted;
        _member.Facts.AnnounceUnlisted(unlisted);
    }

    private bool IsUnlisted(ReplicaAssignment assignment, HashSet<int> listed) =>
        assignment.State == AssignmentState.Begun && !_catalog.IsGone(assignment.Partition) && !listed.Contains(assignment.Partition);
}
