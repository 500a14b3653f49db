namespace Quorate.Runtime.Joining;

/// <summary>The state of a member, as its leader sees it.</summary>
internal enum MemberCondition : byte
{
    /// <summary>It is linked and has caught up.</summary>
    Healthy,

    /// <summary>It is linked, but behind.</summary>
    Behind,
    Absent,

    /// <summary>It has been absent for so long that a spare takes its vote.</summary>
    Away,

    /// <summary>It is absent, and is replaced altogether.</summary>
    Lost,
}

/// <summary>A member in the input of the <see cref="Autopilot"/>.</summary>
internal sealed record ObservedMember(ReplicaId Id, bool Votes, MemberCondition Condition)
{
    public bool IsLeader { get; init; }

    public bool IsDeparting { get; init; }

    /// <summary>Gets a value indicating whether its process is about to stop, so that it must not get a vote.</summary>
    public bool IsStopping { get; init; }

    public string Zone { get; init; } = "";

    /// <summary>Gets a value indicating whether it leaves, but a partition names it or it has unshared gossip data.</summary>
    public bool HoldsData { get; init; }

    /// <summary>Gets a value indicating whether it leaves, but some group may still place replicas on it.</summary>
    public bool AcceptsReplicas { get; init; }

    public bool IsHealthy => Condition == MemberCondition.Healthy;

    public bool IsStaying => !IsDeparting && Condition != MemberCondition.Lost;

    /// <summary>Gets a value indicating whether it keeps a vote even if a spare could take it.</summary>
    public bool KeepsVote => !IsDeparting && Condition < MemberCondition.Away;
}

/// <summary>Whether a candidate is about to join.</summary>
internal enum Admission : byte
{
    None,

    /// <summary>A candidate is waiting, and the cluster has a place for it.</summary>
    Expected,

    /// <summary>Such a candidate has confirmed its request.</summary>
    Confirmed,
}

internal enum AutopilotAction : byte
{
    None,
    Admit,
    Promote,
    Demote,
    Transfer,
    Drain,
    Remove,
}

/// <summary>The next step of the <see cref="Autopilot"/>, or what it is waiting for.</summary>
internal readonly record struct AutopilotStep(AutopilotAction Action, ReplicaId Member, string Reason);

/// <summary>Chooses the next membership change from what the leader sees (joining.md §5). It has no state.</summary>
/// <param name="members">All members, sorted by id.</param>
/// <param name="target">The wanted number of voters.</param>
internal sealed class Autopilot(ObservedMember[] members, int target)
{
    public const string Paused = "an operator has paused all automatic changes. Run `quorate autopilot resume` to continue";

    /// <summary>How long a departure waits for any member that is still joining.</summary>
    private const long SuccessorMicros = 5_000_000;

    private readonly ObservedMember[] _voters = Array.FindAll(members, static m => m.Votes);
    private readonly ObservedMember[] _spares = Array.FindAll(members, static m =>
        m is { Votes: false, IsStaying: true, IsHealthy: true, IsStopping: false }
    );

    public Admission Admission { get; init; }

    /// <summary>Gets the time after which an absent member is lost, for messages.</summary>
    public long ReplaceAfterSeconds { get; init; }

    /// <summary>Gets a value indicating whether an operator has paused the changes. That has no effect while a member departs.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets how long members have been departing.</summary>
    public long DepartureMicros { get; init; }

    public long LeaveTimeoutMicros { get; init; }

    /// <summary>Gets a value indicating whether a spare is due a vote, or a voter that it has replaced still votes.</summary>
    public bool HasVotesToMove => LacksVoters || (_voters.Length > target && KeptVotes < _voters.Length);

    private int KeptVotes => _voters.Count(static m => m.KeepsVote);

    private bool LacksVoters
    {
        get
        {
            int goal = Math.Min(target, KeptVotes + _spares.Length);
            if (goal % 2 == 0 && goal < target && goal > _voters.Count(static m => !m.IsDeparting))
                goal--; // two voters tolerate no failure, and either of them stops the cluster
            return KeptVotes < goal;
        }
    }

    /// <summary>Gets the voter that is demoted first, or <see langword="null"/> if only the leader votes.</summary>
    private ObservedMember? LeastUsefulVoter =>
        _voters
            .Where(static m => !m.IsLeader)
            .MaxBy(m =>
                (
                    m.Condition == MemberCondition.Lost,
                    m.Condition == MemberCondition.Away,
                    m.IsDeparting,
                    !m.IsHealthy,
                    VotersIn(m.Zone),
                    m.Id
                )
            );

    /// <summary>Gets a value indicating whether departures wait. They wait longer for a linked learner that is needed as a voter.</summary>
    private bool AwaitsSuccessor =>
        DepartureMicros < SuccessorMicros
            ? Admission != Admission.None || Array.Exists(members, static m => m is { Votes: false, IsStaying: true, IsHealthy: false })
            : DepartureMicros < SlowSuccessorMicros
                && KeptVotes < target
                && Array.Exists(members, static m => m is { Votes: false, IsStaying: true, Condition: MemberCondition.Behind });

    private long SlowSuccessorMicros
    {
        get
        {
            long micros = LeaveTimeoutMicros * 3 / 5;
            Mutants.Swap(Mutant.SlowSuccessorNotAwaited, ref micros, SuccessorMicros);
            return micros;
        }
    }

    /// <summary>Determines whether the healthy voters remain a quorum if a new voter fails. A sole voter has no safer way to grow.</summary>
    public static bool IsPromotionSafe(int healthy, int voters) => voters == 1 || 2 * healthy > voters + 1;

    public AutopilotStep Next() =>
        Pause()
        ?? Admit()
        ?? Transfer()
        ?? DemoteSurplus()
        ?? Promote()
        ?? DemoteToOdd()
        ?? HandOverVote()
        ?? Vacate()
        ?? new(AutopilotAction.None, default, DescribeWait());

    private AutopilotStep? Pause()
    {
        // The data of a member that has failed during its departure cannot move during the pause, so that departure would never end.
        bool hasDeparture = Array.Exists(members, static m =>
            m is { IsDeparting: true } and not { Votes: false, HoldsData: true, Condition: MemberCondition.Absent }
        );
        Mutants.Swap(Mutant.PauseBlocksDeparture, ref hasDeparture, false);
        return IsPaused && !hasDeparture ? new(AutopilotAction.None, default, Paused) : null;
    }

    private AutopilotStep? Admit() => Admission == Admission.Confirmed ? new(AutopilotAction.Admit, default, "it has asked to join") : null;

    private AutopilotStep? Transfer() =>
        Array.Exists(_voters, static m => m is { IsLeader: true, IsDeparting: true })
        && _voters.Where(static m => m is { IsStaying: true, IsHealthy: true }).MinBy(static m => m.IsStopping) is { } successor
            ? new(AutopilotAction.Transfer, successor.Id, "the leader is departing")
            : null;

    private AutopilotStep? DemoteSurplus() =>
        _voters.Length <= target || LeastUsefulVoter is not { } chosen ? null
        : chosen.IsDeparting ? Demote(chosen, "it is departing")
        : Demote(chosen, chosen.KeepsVote ? $"the cluster needs only {target} voters" : "it is absent, and has been replaced");

    /// <summary>Demotes a lost voter if that makes the number odd, which tolerates as many failures with a smaller quorum.</summary>
    private AutopilotStep? DemoteToOdd()
    {
        bool isEven = _voters.Length % 2 == 0 && _voters.Length < target;
        Mutants.Swap(Mutant.LostVoterDemotedWithoutSpare, ref isEven, true);
        return isEven && LeastUsefulVoter is { Condition: MemberCondition.Lost } lost ? Demote(lost, "it is lost") : null;
    }

    private AutopilotStep? Promote()
    {
        if (_voters.Length > target || _spares.MinBy(m => (VotersIn(m.Zone), m.Id)) is not { } spare)
            return null;
        if (LacksVoters)
            return Promote(spare, $"the cluster has {KeptVotes} of {target} voters that stay");
        bool spreads =
            spare.Zone.Length > 0
            && _voters.Length == target
            && Array.TrueForAll(_voters, static m => m is { IsStaying: true, IsHealthy: true })
            && Array.Exists(_voters, m => VotersIn(m.Zone) > VotersIn(spare.Zone) + 1);
        return spreads ? Promote(spare, $"zone {spare.Zone} has too few voters") : null;
    }

    /// <summary>Promotes a spare. If the quorum would then depend on it, or there would be too many voters, a voter goes first.</summary>
    private AutopilotStep Promote(ObservedMember spare, string reason)
    {
        int healthy = _voters.Count(static m => m.IsHealthy);
        bool isSafe = IsPromotionSafe(healthy, _voters.Length);
        Mutants.Swap(Mutant.PromotionNeedsNewVoter, ref isSafe, true);
        if (isSafe && _voters.Length < Limits.MaxVoters)
            return new(AutopilotAction.Promote, spare.Id, reason);
        return 2 * healthy > _voters.Length
            ? Demote(isSafe ? LeastUsefulVoter! : _voters.MaxBy(static m => m.Condition)!, $"member {spare.Id.Value} takes its vote")
            : new(AutopilotAction.None, default, $"member {spare.Id.Value} gets a vote when most voters have caught up");
    }

    /// <summary>Takes the vote of a departing member that no spare replaces. All votes move before any data, which may take long.</summary>
    private AutopilotStep? HandOverVote() =>
        !AwaitsSuccessor
        && Array.Exists(_voters, static m => m is { IsLeader: true, IsStaying: true })
        && _voters.Where(static m => m.IsDeparting).MaxBy(static m => m.Condition) is { } departing
            ? Demote(departing, "it is departing")
            : null;

    /// <summary>If the remaining voters would have no quorum, an unhealthy voter goes first.</summary>
    private AutopilotStep Demote(ObservedMember voter, string reason)
    {
        bool keepsQuorum = 2 * _voters.Count(m => m.IsHealthy && m != voter) > _voters.Length - 1;
        Mutants.Swap(Mutant.DemotionLosesQuorum, ref keepsQuorum, true);
        return keepsQuorum || !voter.IsHealthy
            ? new(AutopilotAction.Demote, voter.Id, reason)
            : new(
                AutopilotAction.Demote,
                _voters.MaxBy(static m => m.Condition)!.Id,
                $"the voters must be a quorum without member {voter.Id.Value}"
            );
    }

    private AutopilotStep? Vacate()
    {
        bool hasSuccessor = !AwaitsSuccessor && Array.Exists(members, static m => m is { IsStaying: true, IsHealthy: true });
        if (
            hasSuccessor
            && Array.Find(members, static m => m is { IsDeparting: true, AcceptsReplicas: true, Condition: < MemberCondition.Absent })
                is { } undrained
        )
            return new(AutopilotAction.Drain, undrained.Id, "it is departing");
        return Array.Find(members, IsRemovable) is { } gone
            ? new(AutopilotAction.Remove, gone.Id, gone.IsDeparting ? "it is departing" : "it is lost")
            : null;

        bool IsRemovable(ObservedMember m)
        {
            bool holdsData = m.HoldsData;
            Mutants.Swap(Mutant.MemberRemovedWithData, ref holdsData, false);
            return m is { Votes: false, IsStaying: false } && !holdsData && (hasSuccessor || m.Condition >= MemberCondition.Absent);
        }
    }

    private string DescribeWait() =>
        members.Where(static m => !m.IsStaying).MinBy(static m => m.Id) switch
        {
            null => DescribeAbsence(),
            { IsDeparting: false, Votes: true } m => $"member {m.Id.Value} is lost, and keeps its vote until another instance can take it",
            { HoldsData: true } m =>
                $"member {m.Id.Value} is {(m.IsDeparting ? "departing" : "lost")}, and is removed when its data has moved",
            var m => $"member {m.Id.Value} is departing, and waits for a successor",
        };

    private string DescribeAbsence() =>
        Array.Find(members, static m => m.Condition >= MemberCondition.Absent) is { } absent
            ? $"member {absent.Id.Value} is not connected, and is replaced if that lasts for {ReplaceAfterSeconds} s (replaceAfterMs)"
            : "";

    /// <summary>Counts the staying voters of a zone. Members without the label have no zone in common.</summary>
    private int VotersIn(string zone) => zone.Length == 0 ? 0 : _voters.Count(m => m.KeepsVote && m.Zone == zone);
}
