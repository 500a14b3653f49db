namespace Quorate.Runtime.Joining;

/// <summary>An instance without a member id. It joins the cluster that it sees, and otherwise takes part in forming one (joining.md §4).</summary>
internal sealed class Candidate(Instance instance, long startedAt)
{
    /// <summary>How long a cluster may lack a leader, or serve no clients, before that is more than an election.</summary>
    private const long ElectionMicros = 15_000_000;

    /// <summary>How long an activity must last before it is logged.</summary>
    private const long LogMicros = 1_000_000;

    private readonly Formation _formation = new(instance, startedAt);
    private readonly ClusterEvidence _evidence = new(instance);
    private readonly StandbyReadiness _standby = new(instance, startedAt);
    private long _leaderSeenAt = startedAt;
    private long _servingSeenAt = startedAt;
    private long _now;
    private long _candidacySince;
    private Candidacy? _logged;
    private string? _objection;
    private string _leader = "";
    private ClusterConfiguration _members = ClusterConfiguration.None;
    private bool _seesMember;
    private bool _isClusterFull;

    public Candidacy Candidacy { get; private set; } = Candidacy.Searching;

    /// <summary>Gets how long the candidate has run without seeing a cluster serve.</summary>
    public long UnservedMicros => Math.Max(0, _now - _servingSeenAt);

    public bool HasSeenServing { get; private set; }

    private InstanceView View => instance.View;

    private JoinSettings Settings => instance.Settings;

    public InstanceCard Describe(InstanceCard card) =>
        _formation.Describe(card, objects: _seesMember || _objection is not null) with
        {
            Objection = _objection ?? "",
            IsWaiting = instance.Directory.IsNew && _standby.WasDialed,
            AwaitsDial = !_standby.WasDialed,
        };

    public void OnCall(InstanceCard caller) => _standby.OnCall(caller);

    public Urgency UrgencyOf(Contact contact)
    {
        if (contact.Address == _leader)
            return !_isClusterFull || _now - contact.AskedAt >= _standby.AskMicros ? Urgency.Urgent : Urgency.Never;
        bool isUrgent =
            _leader.Length > 0 ? contact.State == ContactState.NotAsked && _members.Members.Any(m => m.Address == contact.Address)
            : Candidacy.State == CandidateState.Blocked ? contact.Answer is null
            : _seesMember ? contact.Answer is not { Member: null }
            : _formation.IsUrgent(contact, _now);
        return isUrgent ? Urgency.Urgent : Urgency.Background;
    }

    public void Poll(long now)
    {
        InstanceCard[] members = [.. View.Answers.Where(static card => card.Member is not null)];
        (_leader, _now, _seesMember) = ("", now, members.Length > 0);
        SeparateFromClone();
        _evidence.Observe(now);
        _objection = _seesMember ? null : _evidence.FindObjection(now);
        if (_seesMember || _objection is not null)
            _formation.Withdraw();
        if (!_seesMember)
            _leaderSeenAt = now;
        Report(
            _seesMember ? Join(members)
            : _objection is not null ? Candidacy.Blocked(_objection)
            : _formation.Poll(now)
        );
    }

    /// <summary>Machines that start from the image of a booted one share its directory id.</summary>
    private void SeparateFromClone()
    {
        var clone = View.Answers.FirstOrDefault(card => card.Directory == instance.Directory.Directory);
        Mutants.Swap(Mutant.CloneKeepsDirectoryId, ref clone, null);
        if (clone is null)
            return;
        instance.EventLog.Log(LogEvent.Waiting, Severity.Info, $"{clone.Address} has a copy of this data directory, which takes a new id");
        _formation.RenewDirectory();
    }

    /// <summary>Takes the seat that a cluster has given this directory, or chooses the leader to ask.</summary>
    private Candidacy Join(InstanceCard[] members)
    {
        if (Choose(members) is not { Member: { } member, Sighting: { } cluster } newest || !MayJoin(cluster))
            return Refuse(members);
        instance.Clusters.Remember(members.Aggregate(cluster, static (merged, card) => merged.MergedWith(card.Sighting)));
        if (!instance.Kind.Fits(newest.Kind))
            return Candidacy.Blocked($"the cluster uses {newest.Kind}, but this instance was started with {instance.Kind}");
        if (Array.Find(member.Applied.Configuration.Members, m => m.Directory == instance.Directory.Directory) is { } seat)
            return TakeSeat(seat, member);
        if (member.Rival is not null)
            return Refuse(members);
        if (member.IsServing)
            (_servingSeenAt, HasSeenServing) = (_now, true);
        bool staysReady = _standby.HasBeenReady && _now - _servingSeenAt < ElectionMicros;
        if (member.Applied.Configuration.Find(member.Leader) is not { } leader || (!member.IsServing && IsGone(leader.Address)))
            return staysReady ? Candidacy.Standby : AwaitLeader(member);
        Follow(leader, member);
        return staysReady ? Candidacy.Standby : AwaitAdmission(leader, member);
    }

    private bool MayJoin(ClusterSighting cluster) => instance.MayJoin(cluster, instance.Clusters.Sighting);

    private Candidacy Refuse(InstanceCard[] members)
    {
        if (instance.Clusters.Sighting is not { HasLog: true })
            instance.Clusters.Remember(members.MaxBy(static card => card.Sighting!.Stage)!.Sighting!);
        return Candidacy.Blocked(
            $"two clusters are named {Settings.ClusterName}, so this instance joins neither. Run `{Settings.RecoveryCommand}` to "
                + "compare them, and to retire one"
        );
    }

    /// <summary>A seat at another address may belong to a clone that has already voted.</summary>
    private Candidacy TakeSeat(ConfiguredMember seat, MemberCard member)
    {
        bool mayBeTaken = seat.Address != Settings.Address && member.HasLog;
        Mutants.Swap(Mutant.CloneTakesSeat, ref mayBeTaken, false);
        if (mayBeTaken)
            _formation.RenewDirectory();
        else
            _formation.TakeSeat(seat.Id, member.Record, member.Applied.Index);
        return Candidacy.Joining($"joining {ClusterText.NameOf(member.Cluster)}");
    }

    private Candidacy AwaitLeader(MemberCard member)
    {
        string waiting = $"waiting for {ClusterText.NameOf(member.Cluster)} to have a leader";
        return _now - _leaderSeenAt < ElectionMicros
            ? Candidacy.Joining(waiting)
            : Candidacy.Blocked(
                $"{waiting}. Start its missing voters. If they are lost, keep all instances running, and run `{Settings.RecoveryCommand}`"
            );
    }

    private void Follow(ConfiguredMember leader, MemberCard member)
    {
        (_leaderSeenAt, _members) = (_now, member.Applied.Configuration);
        _isClusterFull = member.Applied.Configuration.Members.Length >= Settings.MaxMembers && member.IsServing;
        if (
            View.Find(leader.Address) is { } contact
            && (contact.Answer?.Member?.Leader == leader.Id || contact.State == ContactState.NotAsked)
        )
            _leader = leader.Address;
    }

    private Candidacy AwaitAdmission(ConfiguredMember leader, MemberCard member) =>
        Settings.DescribeLoopbackMix(leader.Address) is { } mix ? Candidacy.Blocked($"this instance cannot join, because {mix}")
        : _isClusterFull ? _standby.Evaluate(leader)
        : Candidacy.Joining(
            $"waiting for member {leader.Id.Value} to admit this instance{(member.IsPaused ? ", but " + Autopilot.Paused : "")}"
        );

    private bool IsGone(string address) => View.Find(address) is { State: ContactState.Vacant or ContactState.Silent };

    /// <summary>Returns the most current card of the cluster to join: the one that it has agreed to found, or the only one that counts.</summary>
    private InstanceCard? Choose(InstanceCard[] members)
    {
        var clusters = members.GroupBy(static card => card.Member!.Cluster).ToList();
        var chosen = clusters.Find(cluster => cluster.Key == _formation.AgreedCluster)
            ?? (clusters.Count == 1 ? clusters[0] : null)
            ?? Only(static member => member.IsServing)
            ?? Only(static member => member is { HasLog: true, Rival: null });
        return chosen?.MaxBy(static card => (card.Member!.Applied.Index, card.Member.IsLeader, !card.Member.Leader.IsNone));

        IGrouping<ulong, InstanceCard>? Only(Func<MemberCard, bool> counts) =>
            clusters.FindAll(cluster => cluster.Any(card => counts(card.Member!))) is [var only] ? only : null;
    }

    private void Report(Candidacy candidacy)
    {
        if (candidacy != Candidacy)
            (Candidacy, _candidacySince) = (candidacy, _now);
        if (candidacy == _logged || _now - _candidacySince < LogMicros)
            return;
        _logged = candidacy;
        instance.EventLog.Log(
            LogEvent.Waiting,
            candidacy.State == CandidateState.Blocked ? Severity.Error : Severity.Info,
            candidacy.Activity
        );
    }
}
