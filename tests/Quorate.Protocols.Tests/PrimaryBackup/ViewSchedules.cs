using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>
/// What must never come of the row, request by request. Each returns what stands at its end; ViewRulesTests play them with the true code,
/// and with the planted bug that leaves the rule out.
/// </summary>
public static class ViewSchedules
{
    private static ReplicaIncarnation Of(byte id, ulong run = 1, ulong directory = 0) =>
        new(new ReplicaId(id), directory == 0 ? id : directory, run);

    private static ViewRequest Ask(View row, ViewRequestKind kind, ReplicaIncarnation by, ReplicaIncarnation of) =>
        new(kind, by, of) { Term = row.Term, Version = row.Version };

    private static View After(View row, params ViewRequest[] requests)
    {
        foreach (var request in requests)
            row = ViewRules.Decide(row, request).View;
        return row;
    }

    /// <summary>Everybody begins, and the first takes over.</summary>
    private static View Led(int members, byte minInSync = 1)
    {
        var row = View.CreateInitial(Enumerable.Range(1, members).Select(i => Of((byte)i, 0)), minInSync);
        for (byte i = 1; i <= members; i++)
            row = After(row, new ViewRequest(ViewRequestKind.Register, Of(i)) { Well = true });
        return After(row, Ask(row, ViewRequestKind.Elect, default, Of(1)));
    }

    private static string Said(View row) => row.ToString();

    // Race 21: 2 was taken out and in again; then a copy of the first question comes.
    public static string A_removal_and_its_copy()
    {
        var row = Led(2);
        var removal = Ask(row, ViewRequestKind.Remove, Of(1), Of(2));
        row = After(row, removal);
        row = After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(2)));
        return Said(After(row, removal));
    }

    // Race 18: 2 took over and gave the office back; then a copy of the proposal that named it comes.
    public static string An_election_by_an_old_row()
    {
        var row = Led(2);
        var proposed = Ask(row, ViewRequestKind.Elect, default, Of(2)) with { Silent = [Of(1)] };
        row = After(row, proposed);
        row = After(row, Ask(row, ViewRequestKind.Resign, Of(2), Of(1)));
        return Said(After(row, proposed));
    }

    // Race 26: refused while 2's life was another; the copy comes when it would be granted.
    public static string A_refusal_and_its_copy()
    {
        var row = Led(2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        var refused = Ask(row, ViewRequestKind.Resign, Of(1), Of(2));
        long before = row.Version;
        row = After(row, refused);
        return $"{row.Version - before}";
    }

    // The member got a new disk and is all that is in sync; then a copy of its former life's first word comes.
    public static string A_word_of_a_lost_directory()
    {
        var row = Led(2);
        row = After(row, new ViewRequest(ViewRequestKind.Register, Of(2, 1, 22)) { Version = row.Version });
        row = After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(2, 1, 22)));
        row = After(row, Ask(row, ViewRequestKind.Resign, Of(1), Of(2, 1, 22)));
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(2, 1, 22), Of(1)));
        return Said(After(row, new ViewRequest(ViewRequestKind.Register, Of(2, 9)) { Well = true, Version = 1 }));
    }

    // Race 8: the last one in sync comes back without what it had synced.
    public static string The_last_one_comes_back_unwell()
    {
        var row = Led(2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        return Said(After(row, new ViewRequest(ViewRequestKind.Register, Of(1, 2))));
    }

    // Race 3.
    public static string The_primary_is_back_at_once() =>
        Said(After(Led(2), new ViewRequest(ViewRequestKind.Register, Of(1, 2)) { Well = true }));

    // Race 9: 2 caught up, and began anew with an empty disk before it was taken in.
    public static string The_namesake_joins()
    {
        var row = Led(2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        row = After(row, new ViewRequest(ViewRequestKind.Register, Of(2, 2)));
        return Said(After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(2))));
    }

    // §6.4: two of three are enough to commit, so who leaves then may lack something soon.
    public static string Who_leaves_while_enough_stay() => Said(After(Led(3, 2), Ask(Led(3, 2), ViewRequestKind.Remove, Of(1), Of(3))));

    // §8: the new one has everything before the old one goes.
    public static string A_replica_moves()
    {
        var row = After(Led(2), new ViewRequest(ViewRequestKind.Admit, Of: new ReplicaIncarnation(new ReplicaId(3), 0, 0)));
        row = After(row, new ViewRequest(ViewRequestKind.Register, Of(3)) { Version = row.Version });
        row = After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(3)));
        return Said(After(row, Ask(row, ViewRequestKind.Dismiss, default, Of(2))));
    }

    public static string Enough_are_in_sync_again()
    {
        var row = Led(3, minInSync: 2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(3)));
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        return Said(After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(3))));
    }
}
