namespace Quorate.Runtime.Joining;

/// <summary>The state of a member, as its leader sees it.</summary>
internal enum MemberCondition : byte
{
    /// <summary>It is linked and has caught up.</summary>
    Healthy,

    /// <summary>It is linked, but behind.</summary>
    Behind,
    Absent,

    /// <summary>It has been absent for so long that it is replaced.</summary>
    Lost,
}

/// <summary>A member in the input of the <see cref="Autopilot"/>.</summary>
internal sealed record ObservedMember(ReplicaId Id, bool Votes, MemberCondition Condition)
{
    public bool IsLeader { get; init; }

    public bool IsDeparting { get; init; }

    public string Zone { get; init; } = "";

    /// <summary>Gets a value indicating whether it leaves, but a partition names it or it has unshared gossip data.</summary>
    public bool HoldsData { get; init; }

    /// <summary>Gets a value indicating whether it leaves, but some group may still place replicas on it.</summary>
    public bool AcceptsReplicas { get; init; }

    public bool IsHealthy => Condition == MemberCondition.Healthy;

    public bool IsStaying => !IsDeparting && Condition != MemberCondition.Lost;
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

    private readonly ObservedMember[] _voters = Array.FindAll(members, static m => m.Votes);
    private readonly ObservedMember[] _spares = Array.FindAll(members, static m => m is { Votes: false, IsStaying: true, IsHealthy: true });

    public Admission Admission { get; init; }

    /// <summary>Gets the time after which an absent member is lost, for messages.</summary>
    public long ReplaceAfterSeconds { get; init; }

    /// <summary>Gets a value indicating whether an operator has paused the changes. That has no effect while a member departs.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets a value indicating whether departures have waited long enough for members that are still joining.</summary>
    public bool IsOverdue { get; init; }

    private bool AwaitsSuccessor =>
        !IsOverdue
        && (Admission != Admission.None || Array.Exists(members, static m => m is { Votes: false, IsStaying: true, IsHealthy: false }));

    public AutopilotStep Next() =>
        Pause()
        ?? Admit()
        ?? Transfer()
        ?? DemoteSurplus()
        ?? Promote()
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
        && Array.Find(_voters, static m => m is { IsStaying: true, IsHealthy: true }) is { } successor
            ? new(AutopilotAction.Transfer, successor.Id, "the leader is departing")
            : null;

    /// <summary>A lost voter also gives way if that makes the number odd, which tolerates as many failures with a smaller quorum.</summary>
    private AutopilotStep? DemoteSurplus()
    {
        var chosen = _voters
            .Where(static m => !m.IsLeader)
            .MaxBy(m => (m.Condition == MemberCondition.Lost, m.IsDeparting, !m.IsHealthy, VotersIn(m.Zone), m.Id));
        bool isSurplus =
            _voters.Length > target || (_voters.Length % 2 == 0 && _voters.Length < target && chosen?.Condition == MemberCondition.Lost);
        Mutants.Swap(Mutant.LostVoterDemotedWithoutSpare, ref isSurplus, isSurplus || chosen?.Condition == MemberCondition.Lost);
        return chosen is null || !isSurplus ? null
            : chosen.IsDeparting ? Demote(chosen, "it is departing")
            : Demote(chosen, chosen.IsStaying ? $"the cluster needs only {target} voters" : "it is lost, and has been replaced");
    }

    private AutopilotStep? Promote()
    {
        if (_voters.Length > target || _spares.MinBy(m => (VotersIn(m.Zone), m.Id)) is not { } spare)
            return null;
        int staying = _voters.Count(static m => m.IsStaying);
        int goal = Math.Min(target, staying + _spares.Length);
        if (goal % 2 == 0 && goal < target && goal > _voters.Count(static m => !m.IsDeparting))
            goal--; // two voters tolerate no failure, and either of them stops the cluster
        if (staying < goal)
            return new(AutopilotAction.Promote, spare.Id, $"the cluster has {staying} of {target} voters that stay");
        bool spreads =
            spare.Zone.Length > 0
            && _voters.Length == target
            && Array.TrueForAll(_voters, static m => m is { IsStaying: true, IsHealthy: true })
            && Array.Exists(_voters, m => VotersIn(m.Zone) > VotersIn(spare.Zone) + 1);
        return spreads ? new(AutopilotAction.Promote, spare.Id, $"zone {spare.Zone} has too few voters") : null;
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
        Array.Find(members, static m => m.Condition == MemberCondition.Absent) is { } absent
            ? $"member {absent.Id.Value} is not connected, and is replaced if that lasts for {ReplaceAfterSeconds} s (replaceAfterMs)"
            : "";

    /// <summary>Counts the staying voters of a zone. Members without the label have no zone in common.</summary>
    private int VotersIn(string zone) => zone.Length == 0 ? 0 : _voters.Count(m => m.IsStaying && m.Zone == zone);
}
