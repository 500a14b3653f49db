using Quorate.Storage;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Partitions that members hold and the catalogue does not know (partitions.md §4.4): the root lost what it had written of them, and went
/// on by an operator's word. They stay as they are. Nobody gets their numbers, for a member would take the one for the other; nor a group
/// their names, for whoever holds a lock there still believes in it.
/// </summary>
internal sealed partial class GroupHost
{
    private (int Partition, string Group)[] _unlisted = [];
    private bool _rootServed;

    /// <summary>Above all numbers that anybody is known to hold so; 0: there are none.</summary>
    public int AboveUnlisted
    {
        get
        {
            int above = 0;
            foreach (var (_, partition, _) in AllUnlisted) above = Math.Max(above, partition + 1);
            Mutants.Swap(Mutant.LostNumbersGivenAgain, ref above, 0);
            return above;
        }
    }

    /// <summary>Why no group of this name can begin, in a line; null: it can.</summary>
    public string? WhyTaken(string group)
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
            foreach (var (partition, group) in _unlisted) yield return (_member.Options.Self, partition, group);
            foreach (var m in _member.Sessions.Configuration.Members)
                foreach (var (partition, group) in _member.Facts.Of(m.Id)?.Unlisted ?? []) yield return (m.Id, partition, group);
        }
    }

    /// <summary>Before the root serves here, its state may be an old one.</summary>
    private void FindUnlisted()
    {
        if (!_member.Sessions.Serving) return;
        var unlisted = _levels.Seats.Where(IsUnlisted).Select(static s => (s.Partition, s.Group)).ToArray();
        if (unlisted.AsSpan().SequenceEqual(_unlisted)) return;
        foreach (var (partition, group) in unlisted.Except(_unlisted))
            _doors.Notes.Note(NoteKind.Configuration, 2,
                $"group {group}, partition {partition}: it is no longer in the group catalog. Its data is kept at this member, but only "
                    + "clients that already know the partition can reach it");
        _unlisted = unlisted;
        _member.Facts.SayUnlisted(unlisted);
    }

    private bool IsUnlisted(Seat seat) => seat.State == SeatState.Begun && !_catalogue.IsGone(seat.Partition)
        && !_catalogue.Groups.Any(g => g.Partitions.Any(p => p.Number == seat.Partition));
}
