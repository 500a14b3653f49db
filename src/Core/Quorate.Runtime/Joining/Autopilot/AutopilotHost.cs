using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>Carries out the steps of the <see cref="Autopilot"/> while this member leads the root (joining.md §5).</summary>
internal sealed class AutopilotHost(
    Instance instance,
    Member member,
    ManagedPeers peers,
    VoterTarget target,
    Func<PendingRepairs> findRepairs
)
{
    /// <summary>How long a transfer may take before the next step.</summary>
    private const long TransferMicros = 2 * InstanceView.AskMicros;

    /// <summary>How long the members must be unchanged and healthy before the groups are balanced.</summary>
    private const long BalanceMicros = 10_000_000;

    private readonly MemberObserver _observer = new(
        instance.Settings,
        member.RootPartition,
        member.PeerView,
        peers,
        member.Groups!,
        target
    );
    private readonly JoinSnapshots _snapshots = new(member.RootPartition, member.Groups!.All);
    private bool? _isSettled; // kept until the next poll, because every card shows it
    private long _notBefore;
    private long _departuresSince = Instant.Never;
    private long _balanceAt = Instant.Never;
    private long _knownIndex = -1;

    public Admissions Admissions { get; } =
        new(instance, member.Sessions, member.Mesh, member.Groups!.Drains, member.Removals, member.Store.Identity, target);

    public VoterTarget Target => target;

    public SuccessorReadiness Readiness { get; } =
        new(
            instance,
            member.RootPartition,
            peers,
            member.Groups!.Catalog,
            target,
            new EarlierLeader(instance, member.Sessions, member.Changes, member.Notes),
            findRepairs
        );

    /// <summary>Gets a value indicating whether this member leads, and no member must be replaced before another stops (joining.md §5.2).</summary>
    public bool IsSettled => member.Sessions.Leading && (_isSettled ??= !Admissions.HasPlace && NeedsNoRepair());

    /// <summary>Gets the last step or what the autopilot is waiting for, or an empty string.</summary>
    public string Activity { get; private set; } = "";

    /// <summary>Gets a value indicating whether another step may follow at once.</summary>
    public bool IsBusy { get; private set; }

    private ClusterConfiguration Present => member.Sessions.Configuration;

    /// <inheritdoc cref="MemberObserver.IsLost"/>
    public bool IsLost(ReplicaId id) => _observer.IsLost(id);

    public void Poll(long now)
    {
        _isSettled = null;
        _snapshots.Poll();
        Target.Poll();
        Readiness.Poll(now);
        member.Facts.Announce(peers.FactOf(peers.Self));
        if (member.HasCaughtUp)
            instance.Directory.MarkReady();
        if (member.Sessions.Leading)
            Lead(now);
        else
            Reset();
    }

    private bool NeedsNoRepair()
    {
        var repairs = findRepairs();
        return !Array.Exists(Present.Members, m => (repairs.Leaving.Contains(m.Id) || _observer.IsSilent(m)) && _observer.MustBeReplaced(m))
            && !repairs.HasVotesToMove(Target.Voters)
            && repairs.FindReplicasToMove().Length == 0
            && repairs.FindEndangeredGroup() is null;
    }

    private void Lead(long now)
    {
        if (now < _notBefore || member.Membership.ValidateLeadership() is not null || RecordMove())
            return;
        var requests = Admissions.Requests(now);
        var observed = _observer.Observe(requests, now);
        requests = Admissions.Eligible(observed, requests);
        bool hasDeparture = Array.Exists(observed, static m => m.IsDeparting);
        _departuresSince = hasDeparture ? Math.Min(_departuresSince, now) : Instant.Never;
        var autopilot = new Autopilot(observed, Target.Voters)
        {
            Admission = Admissions.Update(observed, requests, now),
            DepartureMicros = hasDeparture ? now - _departuresSince : 0,
            LeaveTimeoutMicros = instance.Settings.LeaveTimeoutMicros,
            IsPaused = member.Groups!.Catalog.IsPaused,
            ReplaceAfterSeconds = instance.Settings.ReplaceAfterMicros / 1_000_000,
        };
        var step = autopilot.Next();
        IsBusy = step.Action != AutopilotAction.None || hasDeparture || autopilot is { Admission: not Admission.None, IsPaused: false };
        Execute(step, requests, now);
        Balance(isQuiet: !IsBusy && !autopilot.IsPaused && Array.TrueForAll(observed, static m => m.IsHealthy), now);
    }

    private void Reset()
    {
        (_notBefore, _departuresSince, _knownIndex, IsBusy) = (0, Instant.Never, -1, false);
        Report("");
        Admissions.Reset();
        _observer.Reset();
    }

    private bool RecordMove()
    {
        foreach (var m in Present.Members)
        {
            string? address = m.Id == member.Options.Self ? instance.Settings.Address : member.Mesh.AdvertisedBy(m.Id);
            if (!_observer.IsLinked(m) || address is not { Length: > 0 } || address == m.Address)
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

    private void Execute(AutopilotStep step, List<Contact> requests, long now)
    {
        var subject = Present.Find(step.Member);
        string why = $"member {step.Member.Value}, because {step.Reason}";
        switch (step.Action)
        {
            case AutopilotAction.Admit:
                if (_snapshots.TryPrepareRoot(now))
                    Admit(Admissions.Next(requests));
                break;
            case AutopilotAction.Promote:
                Propose(Present.With(subject! with { Voter = true, Returning = false }), $"promoting {why}", Audit("promote", step.Member));
                break;
            case AutopilotAction.Demote:
                Propose(Present.With(subject! with { Voter = false }), $"demoting {why}", Audit("demote", step.Member));
                break;
            case AutopilotAction.Remove:
                _observer.Forget(subject!);
                Propose(Present.Without(step.Member), $"removing {why}", Audit("remove", step.Member));
                break;
            case AutopilotAction.Transfer:
                Report($"transferring the leadership to {why}");
                member.Host!.Ask(ProposalKind.Transfer, null, step.Member, Audit("transfer", step.Member));
                _notBefore = now + TransferMicros;
                break;
            case AutopilotAction.Drain:
                Drain(why, now);
                break;
            default:
                Report(step.Reason);
                break;
        }
    }

    private void Admit(ConfiguredMember? learner)
    {
        if (learner is { Id: var id, Address: var address })
            Propose(Present.With(learner), $"admitting {address} as member {id.Value}", Audit("add", id, address));
    }

    /// <summary>Drains all departing members at once, so that no replica moves to one of them.</summary>
    private void Drain(string why, long now)
    {
        Report($"draining {why}");
        foreach (var m in Array.FindAll(Present.Members, peers.IsDeparting))
            member.Groups!.Drains.Drain(m.Id, drains: true);
        _notBefore = now + InstanceView.AskMicros;
    }

    /// <summary>The command is also sent without groups. It raises the rules level, so that a pause works while a member is absent.</summary>
    private void Balance(bool isQuiet, long now)
    {
        if (member.Sessions.ConfigurationIndex != _knownIndex || !isQuiet)
            (_knownIndex, _balanceAt) = (member.Sessions.ConfigurationIndex, now + BalanceMicros);
        if (now < _balanceAt)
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
        if (activity == Activity)
            return;
        if (activity.Length > 0)
            member.Notes.Log(LogEvent.Configuration, Severity.Info, $"autopilot: {activity}");
        member.Facts.AnnounceAutopilot(activity);
        Activity = activity;
    }
}
