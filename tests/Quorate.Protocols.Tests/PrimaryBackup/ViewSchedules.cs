using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>
/// Contains sequences of requests to the catalog row. Each returns the resulting row, which <see cref="ViewRulesTests"/> checks without and
/// with the planted bug that leaves out its rule.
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

    /// <summary>Registers all replicas and elects the first.</summary>
    private static View WithPrimary(int members, byte minInSync = 1)
    {
        var row = View.CreateInitial(Enumerable.Range(1, members).Select(i => Of((byte)i, 0)), minInSync);
        for (byte i = 1; i <= members; i++)
            row = After(row, new ViewRequest(ViewRequestKind.Register, Of(i)) { Well = true });
        return After(row, Ask(row, ViewRequestKind.Elect, default, Of(1)));
    }

    private static string Describe(View row) => row.ToString();

    // Race 21: replica 2 is removed and added again. Then a duplicate of the removal arrives.
    public static string A_removal_and_its_copy()
    {
        var row = WithPrimary(2);
        var removal = Ask(row, ViewRequestKind.Remove, Of(1), Of(2));
        row = After(row, removal);
        row = After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(2)));
        return Describe(After(row, removal));
    }

    // Race 18: replica 2 takes over and resigns. Then a duplicate of its election arrives.
    public static string An_election_by_an_old_row()
    {
        var row = WithPrimary(2);
        var proposed = Ask(row, ViewRequestKind.Elect, default, Of(2)) with { Silent = [Of(1)] };
        row = After(row, proposed);
        row = After(row, Ask(row, ViewRequestKind.Resign, Of(2), Of(1)));
        return Describe(After(row, proposed));
    }

    // Race 26: a request is refused, and its duplicate could arrive when it would be granted.
    public static string A_refusal_and_its_copy()
    {
        var row = WithPrimary(2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        var refused = Ask(row, ViewRequestKind.Resign, Of(1), Of(2));
        long before = row.Version;
        row = After(row, refused);
        return $"{row.Version - before}";
    }

    // A member with a new disk is the only one in sync. Then a duplicate registration of its previous directory arrives.
    public static string A_registration_of_a_lost_directory()
    {
        var row = WithPrimary(2);
        row = After(row, new ViewRequest(ViewRequestKind.Register, Of(2, 1, 22)) { Version = row.Version });
        row = After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(2, 1, 22)));
        row = After(row, Ask(row, ViewRequestKind.Resign, Of(1), Of(2, 1, 22)));
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(2, 1, 22), Of(1)));
        return Describe(After(row, new ViewRequest(ViewRequestKind.Register, Of(2, 9)) { Well = true, Version = 1 }));
    }

    // Race 8: the last in-sync replica returns without the entries that it had synced.
    public static string The_last_in_sync_replica_returns_with_lost_entries()
    {
        var row = WithPrimary(2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        return Describe(After(row, new ViewRequest(ViewRequestKind.Register, Of(1, 2))));
    }

    // Race 3.
    public static string The_primary_is_back_at_once() =>
        Describe(After(WithPrimary(2), new ViewRequest(ViewRequestKind.Register, Of(1, 2)) { Well = true }));

    // Race 9: replica 2 catches up, but restarts with an empty disk before it is added.
    public static string A_replica_restarts_empty_before_it_is_added()
    {
        var row = WithPrimary(2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        row = After(row, new ViewRequest(ViewRequestKind.Register, Of(2, 2)));
        return Describe(After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(2))));
    }

    // §6.4: two of three replicas can commit, so a replica that leaves may soon lack entries.
    public static string A_replica_leaves_while_enough_stay() =>
        Describe(After(WithPrimary(3, 2), Ask(WithPrimary(3, 2), ViewRequestKind.Remove, Of(1), Of(3))));

    // §8: the new replica has all entries before the old one leaves.
    public static string A_replica_moves()
    {
        var row = After(WithPrimary(2), new ViewRequest(ViewRequestKind.Admit, Of: new ReplicaIncarnation(new ReplicaId(3), 0, 0)));
        row = After(row, new ViewRequest(ViewRequestKind.Register, Of(3)) { Version = row.Version });
        row = After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(3)));
        return Describe(After(row, Ask(row, ViewRequestKind.Dismiss, default, Of(2))));
    }

    public static string Enough_are_in_sync_again()
    {
        var row = WithPrimary(3, minInSync: 2);
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(3)));
        row = After(row, Ask(row, ViewRequestKind.Remove, Of(1), Of(2)));
        return Describe(After(row, Ask(row, ViewRequestKind.Add, Of(1), Of(3))));
    }
}
