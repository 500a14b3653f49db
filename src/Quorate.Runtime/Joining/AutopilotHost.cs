using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>Observes the members while this one leads the root, and carries out the steps of the <see cref="Autopilot"/> (joining.md §5).</summary>
internal sealed class AutopilotHost(Instance instance, Member member)
{
    /// <summary>How long a candidate's card counts as a request.</summary>
    private const long RequestMicros = 2_000_000;

    /// <summary>How long a departure waits for a member that is still joining.</summary>
    private const long SuccessorMicros = 5_000_000;

    /// <summary>How long a transfer may take before the next step.</summary>
    private const long PauseMicros = 2 * InstanceView.AskMicros;

    /// <summary>How long the members must be unchanged and healthy before the groups are balanced.</summary>
    private const long BalanceMicros = 10_000_000;

    private readonly Dictionary<ulong, long> _seenAt = [];
    private long _notBefore;
    private long _departuresSince = Instant.Never;
    private long _balanceAt = Instant.Never;
    private long _knownIndex = -1;
    private long _roomSince = Instant.Never;
    private int _memberCount;

    /// <summary>Gets the last step or what the autopilot is waiting for, or an empty string.</summary>
    public string Activity { get; private set; } = "";

    /// <summary>Gets a value indicating whether another step may follow at once.</summary>
    public bool IsBusy { get; private set; }

    private ClusterConfiguration Present => member.Sessions.Configuration;

    private IReadOnlyList<GroupRow> Groups => member.Groups?.Catalog.Groups ?? [];

    public void Poll(long now)
    {
        if (!member.Sessions.Leading)
        {
            (_notBefore, _departuresSince, _roomSince, _knownIndex) = (0, Instant.Never, Instant.Never, -1);
            (Activity, IsBusy) = ("", false);
            _seenAt.Clear();
            return;
        }
        if (now < _notBefore || member.Membership.ValidateLeadership() is not null || RecordMove())
            return;
        List<Contact> candidates = [.. instance.View.Contacts.Where(c => now - c.HeardAt < RequestMicros && IsAdmissible(c.Answer))];
        ObservedMember[] observed = Array.ConvertAll(Present.Members, m => Observe(m, candidates, now));
        _departuresSince = Array.Exists(observed, static m => m.IsDeparting) ? Math.Min(_departuresSince, now) : Instant.Never;
        UpdateRoom(observed, now);
        bool expectsCandidate = _roomSince != Instant.Never && candidates.Count > 0;
        var confirmed = expectsCandidate ? candidates.Find(c => !NeedsConfirmation(c))?.Card : null;
        var step = new Autopilot(observed, instance.Settings.Voters)
        {
            CanAdmit = confirmed is not null,
            ExpectsCandidate = expectsCandidate,
            IsOverdue = now - _departuresSince >= SuccessorMicros,
        }.Next();
        IsBusy = step.Action != AutopilotAction.None || _departuresSince != Instant.Never || expectsCandidate;
        Execute(step, confirmed, now);
        Balance(
            isQuiet: step.Action == AutopilotAction.None
                && Array.TrueForAll(observed, static m => m is { IsHealthy: true, IsStaying: true }),
            now
        );
    }

    /// <summary>Determines whether a candidate's card is older than the place it could take. It may have stopped or joined since.</summary>
    public bool NeedsConfirmation(Contact candidate)
    {
        bool isOlder = _roomSince != Instant.Never && candidate.HeardAt <= _roomSince;
        Mutants.Swap(Mutant.StaleRequestAdmitted, ref isOlder, false);
        return isOlder;
    }

    private void UpdateRoom(ObservedMember[] observed, long now)
    {
        bool hasRoom =
            observed.Count(static m => m.IsStaying) < instance.Settings.MaxMembers
            && observed.Length < Math.Min(Limits.MaxMembers, member.Store.Identity.MaxSeen + 1);
        _roomSince =
            !hasRoom ? Instant.Never
            : observed.Length < _memberCount ? now
            : Math.Min(_roomSince, now);
        _memberCount = observed.Length;
    }

    private bool IsAdmissible(InstanceCard? card) =>
        card is { Member: null } && card.Kind == instance.Kind && !Array.Exists(Present.Members, m => m.Directory == card.Directory);

    private bool IsLinked(ConfiguredMember m) =>
        member.DirectoryOf(m.Id) == m.Directory && (m.Id == member.Options.Self || member.Mesh.IsUpBothWays(m.Id));

    private bool RecordMove()
    {
        foreach (var m in Present.Members)
        {
            string? address = m.Id == member.Options.Self ? instance.Settings.Address : member.Mesh.AdvertisedBy(m.Id);
            if (!IsLinked(m) || address is not { Length: > 0 } || address == m.Address)
                continue;
            Propose(
                Present.With(m with { Address = address }),
                $"recording the new address of member {m.Id.Value}",
                Audit("move", m.Id, address)
            );
            return true;
        }
        return false;
    }

    private ObservedMember Observe(ConfiguredMember m, List<Contact> candidates, long now)
    {
        bool isSelf = m.Id == member.Options.Self;
        var labels = isSelf ? member.Options.Labels : member.Facts.Of(m.Id)?.Labels ?? [];
        var observed = new ObservedMember(m.Id, m.Voter, ConditionOf(m, candidates, now))
        {
            IsLeader = isSelf,
            IsDeparting = isSelf
                ? instance.Managed!.IsDeparting
                : instance.View.Contacts.Where(c => c.Card?.Directory == m.Directory).MaxBy(static c => c.HeardAt)?.Card!.IsDeparting
                    == true,
            Zone = labels.FirstOrDefault(static label => label.Key == Labels.Zone).Value ?? "",
        };
        return observed.IsStaying
            ? observed
            : observed with
            {
                HoldsData = member.Groups?.Drains.HoldsData(m.Id) == true,
                AcceptsReplicas = Groups.Any(g => !g.Drained.Contains(m.Id.Value)),
            };
    }

    /// <summary>An absent member is lost at once if another directory has taken its address.</summary>
    private MemberCondition ConditionOf(ConfiguredMember m, List<Contact> candidates, long now)
    {
        if (IsLinked(m) || !_seenAt.TryGetValue(m.Directory, out long seenAt))
            _seenAt[m.Directory] = seenAt = now;
        if (IsLinked(m))
            return m.Id == member.Options.Self || member.Membership.CaughtUp(m.Id, member.Now)
                ? MemberCondition.Healthy
                : MemberCondition.Behind;
        bool isDisplaced =
            candidates.Exists(c => c.Card!.Address == m.Address)
            || Array.Exists(Present.Members, other => other.Address == m.Address && IsLinked(other));
        return isDisplaced || now - seenAt >= instance.Settings.ReplaceAfterMicros ? MemberCondition.Lost : MemberCondition.Absent;
    }

    private void Execute(AutopilotStep step, InstanceCard? candidate, long now)
    {
        var subject = Present.Find(step.Member);
        string why = $"member {step.Member.Value}, because {step.Reason}";
        switch (step.Action)
        {
            case AutopilotAction.Admit:
                Admit(candidate!);
                break;
            case AutopilotAction.Promote:
                Propose(Present.With(subject! with { Voter = true, Returning = false }), $"promoting {why}", Audit("promote", step.Member));
                break;
            case AutopilotAction.Demote:
                Propose(Present.With(subject! with { Voter = false }), $"demoting {why}", Audit("demote", step.Member));
                break;
            case AutopilotAction.Remove:
                _seenAt.Remove(subject!.Directory);
                Propose(Present.Without(step.Member), $"removing {why}", Audit("remove", step.Member));
                break;
            case AutopilotAction.Transfer:
                Report($"transferring the leadership to {why}");
                member.Host!.Ask(ProposalKind.Transfer, null, step.Member, Audit("transfer", step.Member));
                _notBefore = now + PauseMicros;
                break;
            case AutopilotAction.Drain:
                Drain(step.Member, why, now);
                break;
            default:
                Report(step.Reason);
                break;
        }
    }

    private void Admit(InstanceCard candidate)
    {
        var id = MemberIds.Next(
            Present,
            id => member.Mesh.AdvertisedBy(id) is not null || member.Groups?.Drains.IsNamed(id) == true,
            member.RecentlyRemoved
        );
        if (!id.IsNone)
            Propose(
                Present.With(new ConfiguredMember(id, candidate.Directory, false, candidate.Address)),
                $"admitting {candidate.Address} as member {id.Value}",
                Audit("add", id, candidate.Address)
            );
    }

    /// <summary>Drains all departing members at once, so that no replica moves to one of them.</summary>
    private void Drain(ReplicaId first, string why, long now)
    {
        Report($"draining {why}");
        member.Groups!.Drains.Drain(first, drains: true);
        foreach (var card in instance.View.Answers)
            if (card is { IsDeparting: true, Member.Id: var id } && id != first && Present.Names(id, card.Directory))
                member.Groups.Drains.Drain(id, drains: true);
        _notBefore = now + InstanceView.AskMicros;
    }

    private void Balance(bool isQuiet, long now)
    {
        if (member.Sessions.ConfigurationIndex != _knownIndex || !isQuiet)
            (_knownIndex, _balanceAt) = (member.Sessions.ConfigurationIndex, now + BalanceMicros);
        if (now < _balanceAt || Groups.Count == 0)
            return;
        _balanceAt = Instant.Never;
        member.Groups!.Planner.Rebalance();
    }

    private void Propose(ClusterConfiguration next, string activity, Action<AnswerKind, string?> answer)
    {
        Report(activity);
        member.Membership.Propose(next, answer);
    }

    /// <summary>Returns the receiver of a step's outcome. A refused step has changed nothing, and is chosen again.</summary>
    private Action<AnswerKind, string?> Audit(string change, ReplicaId id, string address = "") =>
        (outcome, reason) =>
        {
            string result = ChangeOutcome.ErrorOf(outcome, reason) is { } error ? "unknown: " + error : IAudit.Done;
            if (outcome is AnswerKind.Done or AnswerKind.Unknown)
                instance.Audit?.Changed(new(IAudit.Autopilot, "", "member " + change, $"{id.Value} {address}".TrimEnd(), result));
        };

    private void Report(string activity)
    {
        if (activity != Activity && activity.Length > 0)
            member.Notes.Log(LogEvent.Configuration, 1, $"autopilot: {activity}");
        Activity = activity;
    }
}
