namespace Quorate.Protocols.Quorums;

/// <summary>The purpose of a quorum. Every election quorum must intersect every write quorum (Flexible Paxos).</summary>
internal enum QuorumPhase : byte
{
    /// <summary>Votes, promises, ACK-E, and reads that must intersect every write.</summary>
    Election,

    /// <summary>Acknowledgments of entries.</summary>
    Write,
}

/// <summary>
/// Counts quorums under a configuration's <see cref="QuorumRule"/>, including both halves of a joint configuration. It counts distinct
/// voters, never messages. For simple majorities, <see cref="Majorities"/> gives the same result.
/// </summary>
internal static class QuorumSystem
{
    /// <summary>
    /// Returns the highest value that a quorum of this phase has reached, or <see cref="Majorities.Nothing"/> without voters.
    /// </summary>
    public static long Reached<T>(ClusterConfiguration configuration, QuorumPhase phase, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        if (configuration.Rule.Kind == QuorumKind.Majority)
            return Majorities.Reached(configuration, values);
        long reached = ReachedBy(configuration.Members, configuration.Rule, phase, values);
        return configuration.Outgoing.Length == 0
            ? reached
            : Math.Min(reached, ReachedBy(configuration.Outgoing, configuration.Rule, phase, values));
    }

    /// <summary>
    /// Returns whether the voters with a value of at least 1 intersect every quorum of this phase. In a joint configuration one half
    /// suffices, because its quorums contain a quorum of each.
    /// </summary>
    public static bool IntersectsEveryQuorum<T>(ClusterConfiguration configuration, QuorumPhase phase, in T values)
        where T : struct, IVoterValues, allows ref struct =>
        IntersectsEveryQuorum(configuration.Members, configuration.Rule, phase, values)
        || IntersectsEveryQuorum(configuration.Outgoing, configuration.Rule, phase, values);

    /// <summary>
    /// Returns why the quorum rule is invalid, such as an election quorum that could miss a write, or null if it is valid.
    /// </summary>
    public static string? Validate(ClusterConfiguration configuration)
    {
        var rule = configuration.Rule;
        int voters = configuration.VoterCount;
        if (voters == 0)
            return null;
        if (rule.Kind == QuorumKind.Flexible)
        {
            if (rule.Election > voters || rule.Write > voters || rule.Election == 0 || rule.Write == 0)
                return $"quorums of {rule.Election} to elect and {rule.Write} to decide are not possible with {voters} voters";
            if (rule.Election + rule.Write <= voters)
                return $"quorums of {rule.Election} to elect and {rule.Write} to decide might not intersect among {voters} voters: "
                    + $"their sum must exceed {voters}";
            return null;
        }
        if (rule.Kind is QuorumKind.Majority or QuorumKind.Byzantine)
            return null;
        foreach (var m in configuration.Members)
            if (m is { Voter: true, Weight: > 0 })
                return null;
        return "no voter has any weight";
    }

    /// <summary>Returns how many voters must agree for at least one of them to be correct.</summary>
    public static int Witnesses(ClusterConfiguration configuration) =>
        configuration.Rule.Kind == QuorumKind.Byzantine ? Byzantine.Weak(configuration.VoterCount) : 1;

    /// <summary>
    /// Returns the highest value that at least one correct voter has reached: the (f + 1)-th highest if f may be Byzantine.
    /// </summary>
    public static long Witnessed<T>(ClusterConfiguration configuration, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        Span<long> has = stackalloc long[configuration.Members.Length];
        int voters = 0;
        foreach (var m in configuration.Members)
            if (m.Voter)
                has[voters++] = values.ValueOf(m);
        return Byzantine.Reached(has[..voters], Witnesses(configuration));
    }

    private static bool IntersectsEveryQuorum<T>(ConfiguredMember[] members, in QuorumRule rule, QuorumPhase phase, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        Span<bool> rest = stackalloc bool[members.Length];
        int voters = 0;
        for (int i = 0; i < members.Length; i++)
        {
            rest[i] = members[i].Voter && values.ValueOf(members[i]) < 1;
            if (members[i].Voter)
                voters++;
        }
        return voters > 0 && !IsQuorum(members, rule, phase, rest);
    }

    // Try each voter's value, and keep the highest that a quorum has reached.
    private static long ReachedBy<T>(ConfiguredMember[] members, in QuorumRule rule, QuorumPhase phase, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        Span<long> has = stackalloc long[members.Length];
        Span<bool> holds = stackalloc bool[members.Length];
        for (int i = 0; i < members.Length; i++)
            has[i] = members[i].Voter ? values.ValueOf(members[i]) : Majorities.Nothing;
        long reached = Majorities.Nothing;
        foreach (long value in has)
        {
            if (value <= reached)
                continue;
            for (int i = 0; i < members.Length; i++)
                holds[i] = members[i].Voter && has[i] >= value;
            if (IsQuorum(members, rule, phase, holds))
                reached = value;
        }
        return reached;
    }

    /// <summary>Returns whether these voters form a quorum. Any superset of a quorum is also one.</summary>
    private static bool IsQuorum(ConfiguredMember[] members, in QuorumRule rule, QuorumPhase phase, ReadOnlySpan<bool> holds) =>
        rule.Kind switch
        {
            QuorumKind.Weighted => HasMoreThanHalf(members, holds, zone: -1),
            QuorumKind.Zones => WinsMoreThanHalf(members, holds),
            QuorumKind.Flexible => holds.Count(true) >= (phase == QuorumPhase.Election ? rule.Election : rule.Write),
            QuorumKind.Byzantine => holds.Count(true) >= Byzantine.Quorum(members.Count(m => m.Voter)),
            _ => holds.Count(true) >= Majorities.Of(members.Count(m => m.Voter)),
        };

    private static bool HasMoreThanHalf(ConfiguredMember[] members, ReadOnlySpan<bool> holds, int zone)
    {
        int all = 0;
        int held = 0;
        for (int i = 0; i < members.Length; i++)
        {
            if (!members[i].Voter || (zone >= 0 && members[i].Zone != zone))
                continue;
            all += members[i].Weight;
            if (holds[i])
                held += members[i].Weight;
        }
        return held > all / 2;
    }

    // A zone without any weight is not counted.
    private static bool WinsMoreThanHalf(ConfiguredMember[] members, ReadOnlySpan<bool> holds)
    {
        int zones = 0;
        int won = 0;
        for (int i = 0; i < members.Length; i++)
        {
            if (!IsFirstOfItsZone(members, i))
                continue;
            zones++;
            if (HasMoreThanHalf(members, holds, members[i].Zone))
                won++;
        }
        return won > zones / 2;
    }

    private static bool IsFirstOfItsZone(ConfiguredMember[] members, int at)
    {
        if (members[at] is not { Voter: true, Weight: > 0 })
            return false;
        for (int i = 0; i < at; i++)
            if (members[i] is { Voter: true, Weight: > 0 } && members[i].Zone == members[at].Zone)
                return false;
        return true;
    }
}
