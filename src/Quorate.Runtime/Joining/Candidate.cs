using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>An instance without a member id. It joins the cluster that it sees, and otherwise takes part in forming one (joining.md §4).</summary>
internal sealed class Candidate(Instance instance, long startedAt)
{
    /// <summary>The activity of a standby.</summary>
    public const string StandingBy = "standing by, because the cluster has enough members";

    private const string FormsAgain = "If none of them runs for 30 s, the waiting instances form a new, EMPTY cluster";

    /// <summary>How long no member of a disposable cluster must have been running before a candidate forgets that cluster.</summary>
    private const long ForgetMicros = 30_000_000;

    /// <summary>The interval at which a standby asks the leader.</summary>
    private const long StandbyMicros = 1_000_000;

    /// <summary>How long an activity must last before it is logged.</summary>
    private const long LogMicros = 1_000_000;

    private readonly Formation _formation = new(instance, startedAt);
    private long _memberSeenAt = Instant.Never;
    private long _now;
    private long _activitySince;
    private string _logged = "";
    private string _leader = "";

    public string Activity { get; private set; } = "looking for other instances";

    private InstanceView View => instance.View;

    private bool KnowsCluster => _memberSeenAt != Instant.Never;

    public InstanceCard Describe(InstanceCard card) => _formation.Describe(card, mayForm: !KnowsCluster);

    public Urgency UrgencyOf(Contact contact) => IsUrgent(contact) ? Urgency.Urgent : Urgency.Background;

    /// <summary>Determines whether the next step depends on an address.</summary>
    private bool IsUrgent(Contact contact) =>
        _leader.Length > 0 ? contact.Address == _leader && (Activity != StandingBy || _now - contact.AskedAt >= StandbyMicros)
        : KnowsCluster ? contact.Answer is not { Member: null }
        : contact.Answer?.Member is not null || _formation.IsUrgent(contact);

    public void Poll(long now)
    {
        InstanceCard[] members = [.. View.Answers.Where(static card => card.Member is not null)];
        RememberCluster(members, now);
        (_leader, _now) = ("", now);
        if (members.Length > 0 || KnowsCluster)
        {
            _formation.Withdraw();
            Report(Join(members), now);
        }
        else
            Report(_formation.Poll(now), now);
    }

    private void RememberCluster(InstanceCard[] members, long now)
    {
        bool mayRun = View.Contacts.Any(static c => c is { Card.Member.HasLog: true, IsDiscovered: true, State: not ContactState.Vacant });
        bool isSeen = mayRun || Array.Exists(members, static card => card.Member!.HasLog);
        bool isForgotten = instance.Settings.IsDisposable && now - _memberSeenAt >= ForgetMicros;
        Mutants.Swap(Mutant.CandidateForgetsCluster, ref isForgotten, true);
        Mutants.Swap(Mutant.CandidateForgetsCluster, ref isSeen, members.Length > 0);
        _memberSeenAt =
            isSeen ? now
            : isForgotten ? Instant.Never
            : _memberSeenAt;
    }

    /// <summary>Takes the seat that a cluster has given this directory, or chooses the leader to ask. Returns the activity.</summary>
    private string Join(InstanceCard[] members)
    {
        if (members.Length == 0)
            return "waiting for the members of the existing cluster, which no longer answer. "
                + (instance.Settings is { IsDisposable: true, MayForm: true } ? FormsAgain : "If they are lost, restart this instance");
        if (Choose(members) is not { } newest)
            return $"two clusters are named {instance.Settings.ClusterName}, so this instance joins neither: stop one of them";
        var member = newest.Member!;
        if (newest.Kind != instance.Kind)
            return $"the cluster uses {newest.Kind}, but this instance was started with {instance.Kind}";
        if (Array.Find(member.Applied.Configuration.Members, m => m.Directory == instance.Directory.Directory) is { } seat)
        {
            _formation.TakeSeat(seat.Id, member.Record, member.Applied.Index);
            return "";
        }
        if (member.Applied.Configuration.Find(member.Leader) is not { } leader || (!member.IsServing && IsGone(leader.Address)))
            return $"waiting for cluster {ClusterIds.Format(member.Cluster)} to have a leader";
        if (
            View.Contacts.Any(c =>
                c.Address == leader.Address && (c.Answer?.Member?.Leader == leader.Id || c.State == ContactState.NotAsked)
            )
        )
            _leader = leader.Address;
        return member.Applied.Configuration.Members.Length >= instance.Settings.MaxMembers && member.IsServing
            ? StandingBy
            : $"waiting for member {leader.Id.Value} to admit this instance{(member.IsPaused ? ", but " + Autopilot.Paused : "")}";
    }

    private bool IsGone(string address) =>
        View.Contacts.Any(c => c.Address == address && c.State is ContactState.Vacant or ContactState.Silent);

    /// <summary>Returns the most current card of the cluster to join: the one that it has agreed to found, or the only one that counts.</summary>
    private InstanceCard? Choose(InstanceCard[] members)
    {
        var clusters = members.GroupBy(static card => card.Member!.Cluster).ToList();
        var chosen = clusters.Find(cluster => cluster.Key == _formation.AgreedCluster)
            ?? (clusters.Count == 1 ? clusters[0] : null)
            ?? (clusters.FindAll(static cluster => cluster.Any(static card => card.Member!.IsServing)) is [var serving] ? serving : null);
        return chosen?.MaxBy(static card => (card.Member!.Applied.Index, card.Member.Leader == card.Member.Id, !card.Member.Leader.IsNone));
    }

    private void Report(string activity, long now)
    {
        if (activity != Activity)
            (Activity, _activitySince) = (activity, now);
        if (activity.Length > 0 && activity != _logged && now - _activitySince >= LogMicros)
            instance.EventLog.Log(LogEvent.Waiting, 1, _logged = activity);
    }
}
