namespace Quorate.Simulation.Served;

/// <summary>Checks that the root's log does not grow while no client is active (DESIGN §3).</summary>
internal sealed class IdleCheck(List<SimMember> members, bool hasGroups)
{
    private bool HasInterest => members.Exists(static m => m is { Alive: true, Machine.Store.History.Interests: > 0 });

    /// <summary>
    /// Gets whether the root may log the passage of time in any second. It does so while it keeps the outcome of a transaction across
    /// partitions whose client never received it, which takes ten minutes. Without a leader, it also does so for an interest.
    /// </summary>
    private bool KeepsTime =>
        members.Exists(m =>
            m is { Alive: true, Machine.Store.HasExpiringRows: true } && (hasGroups || (HasInterest && m.Member.Status.OrdersRequests))
        );

    /// <summary>Describes a member whose log has changed without a reason, or returns null.</summary>
    public string? FindChange(Action runSecond)
    {
        // For an interest, a leader logs the time every 30 s. Members may apply that entry in two consecutive seconds.
        // The same holds for the entry that raises the rules level after a clock has jumped (time.md §3).
        bool mayRaise = members.Exists(static m => m is { Alive: true, Machine.Level: < Since.DisplayedTimes });
        for (int seconds = HasInterest || mayRaise ? 3 : 1; ; )
        {
            var before = members.ConvertAll(Ends);
            runSecond();
            int changed = Enumerable.Range(0, members.Count).FirstOrDefault(i => Ends(members[i]) != before[i], -1);
            if (changed < 0 || KeepsTime)
                return null;
            if (--seconds == 0)
                return $"n{changed + 1}: {before[changed]} became {Ends(members[changed])}";
        }
    }

    private static (long, long) Ends(SimMember member) =>
        member.Alive
            ? (member.Member.Sessions.AppliedIndex, member.Core is null ? 0 : member.Store!.Journal.Partition(0).Map.Last)
            : default;
}
