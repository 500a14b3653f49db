using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>
/// The part of an <see cref="Instance"/> that accompanies its member. It finds moved peers and other clusters, notices the member's removal,
/// and runs the stop and the autopilot (joining.md §4.2, §6).
/// </summary>
internal sealed class ManagedMember
{
    /// <summary>How long a member without a log waits for any sign that its cluster has ever had a leader.</summary>
    private const long StillbornMicros = 30_000_000;

    private readonly Instance _instance;
    private readonly Member _member;
    private readonly AutopilotHost _autopilot;
    private readonly BootstrapRecord _record;
    private readonly OwnSighting _sighting;
    private ConfigurationAt? _reported;
    private long _lifeSeenAt;

    public ManagedMember(Instance instance, Member member)
    {
        (_instance, _member, _lifeSeenAt) = (instance, member, member.Now.Micros);
        StartedMillis = member.Now.WallMillis;
        Peers = new ManagedPeers(instance.Lifecycle, instance.View, member.PeerView, DescribeOwnFact);
        var groups = member.Groups!;
        var target = new VoterTarget(
            instance,
            member.RootPartition,
            member.PeerView,
            Peers,
            groups.Catalog,
            groups.Planner.AutopilotRows,
            member.Notes
        );
        _autopilot = new AutopilotHost(instance, member, Peers, target, FindRepairs);
        Stop = new ManagedStop(instance, member, Peers, FindRepairs);
        _record = BootstrapRecord.Decode(member.Store.Identity.BootstrapState.Span)!;
        _sighting = new OwnSighting(instance, member, _record);
        _sighting.Update(Own, []);
        Namesakes = new NamesakeClusters(instance, member);
    }

    /// <summary>Gets the addresses at which members were last found. The list is replaced when it changes.</summary>
    public IReadOnlyList<(ReplicaId Id, string Address)> Addresses { get; private set; } = [];

    /// <summary>Gets the wall-clock time of the member's start.</summary>
    public long StartedMillis { get; }

    public NamesakeClusters Namesakes { get; }

    /// <inheritdoc cref="NamesakeClusters.Conflict"/>
    public string Conflict => Namesakes.Conflict;

    /// <summary>Gets the reason for which the member stops in order to join again, or <see langword="null"/>.</summary>
    public ForcedStop? ForcedStop { get; private set; }

    public ManagedStop Stop { get; }

    public ManagedPeers Peers { get; }

    public AutopilotHost Autopilot => _autopilot;

    /// <inheritdoc cref="Groups.ICatalog.IsPaused"/>
    public bool IsPaused => _member.Groups!.Catalog.IsPaused;

    /// <summary>Gets what the leader's autopilot is doing or waiting for, or an empty string.</summary>
    public string Activity =>
        (_member.Sessions.Leading ? _autopilot.Activity : _member.Facts.Of(_member.Status.Leader)?.Autopilot) is { Length: > 0 } activity
            ? activity
        : IsDeparting ? "this member is departing"
        : "";

    /// <summary>Gets a value indicating whether nothing is in progress, so that it may be polled less often.</summary>
    public bool IsIdle => !IsDeparting && !_autopilot.IsBusy && _member.Serving;

    /// <summary>Gets the newest configuration that this member has logged or seen on a card.</summary>
    private ConfigurationAt Newest => _reported?.Index > Own.Index ? _reported : Own;

    private ConfigurationAt Own =>
        _member.Host!.Recorded is { } logged && logged.Index >= _member.Sessions.ConfigurationIndex ? logged : Applied;

    private ConfigurationAt Applied =>
        _member.Sessions.Configuration.Members.Length > 0
            ? new(_member.Sessions.ConfigurationIndex, _member.Sessions.Configuration)
            : new(0, _record.Configuration);

    /// <summary>Gets a value indicating whether the cluster uses large log entries, which it may have begun after the start.</summary>
    public bool UsesLargeRequests => _record.LargeRequests || (_member.Options.LargeRequests && _member.EntryLimit is { IsPending: false });

    private BootstrapRecord CurrentRecord => UsesLargeRequests == _record.LargeRequests ? _record : _record with { LargeRequests = true };

    private ulong Directory => _member.Store.Identity.Directory;

    private bool HasLog => _sighting.HasLog;

    private bool IsDeparting => Stop.IsDeparting;

    /// <summary>Determines whether a peer's id belongs to another directory, so that it must not have a link (§4.1).</summary>
    public bool IsReplaced(ReplicaId peer, ulong directory)
    {
        bool isCurrent = _member.Host is not null && Newest.Index >= _instance.Directory.AdmittedAt;
        bool isReplaced = isCurrent && Newest.Configuration.Find(peer) is { Directory: not 0 } named && named.Directory != directory;
        Mutants.Swap(Mutant.FormerOwnerOfIdAccepted, ref isReplaced, false);
        return isReplaced;
    }

    public RulesLevel RulesInUse => _member.Rules.InUse;

    /// <inheritdoc cref="OutdatedMembers.Validate"/>
    public string? ValidateRelease(InstanceCard card)
    {
        string? reason = _member.Rules.Outdated.Validate(card.Rules);
        Mutants.Swap(Mutant.OutdatedMemberAdmitted, ref reason, null);
        return reason;
    }

    public IEnumerable<string> DescribeOutdatedCandidates() =>
        _instance
            .View.Answers.Where(card => card.Member is null && ValidateRelease(card) is not null)
            .Select(card => $"the instance at {card.Address} is not admitted, because {ValidateRelease(card)}");

    public InstanceCard Describe(InstanceCard card) =>
        card with
        {
            IsDeparting = IsDeparting,
            Clients = ClientAccessCard.Of(_member),
            Member = new MemberCard(_member.Options.Self, CurrentRecord, _reported?.Index > Applied.Index ? _reported : Applied)
            {
                Leader = _member.Status.Leader,
                IsServing = _member.Serving,
                HasLog = HasLog,
                IsPaused = IsPaused,
                HasQuorum = VoterReachability.HasQuorum(_member.PeerView),
                IsSettled = Autopilot.IsSettled,
                Rival = _instance.Clusters.Rival,
            },
        };

    /// <summary>
    /// An address is urgent if it may lead to a missing member or to a successor. A linked peer never is: each exchange costs a TLS
    /// handshake, and many of them would prolong the election during which this member does not serve.
    /// </summary>
    public Urgency UrgencyOf(Contact contact)
    {
        if (contact.Answer is { Member.Id: var id } card && _member.PeerView.DirectoryOf(id) == card.Directory)
            return _member.Serving && !contact.MayBeShared ? Urgency.Never : Urgency.Background;
        if (contact.Answer is { Member: not null } other && Namesakes.IsOfRival(other))
            return Urgency.Background;
        bool isUrgent = contact.Answer is { Member: null }
            ? _autopilot.Admissions.NeedsConfirmation(contact) || OwesDial(contact)
            : !_member.Serving || Array.Exists(Newest.Configuration.Members, IsMissing);
        return isUrgent || Stop.SeeksSuccessor ? Urgency.Urgent : Urgency.Background;
    }

    public void Poll(Instant now)
    {
        foreach (var m in Newest.Configuration.Members)
            _instance.View.Mention(m.Address, now.Micros);
        InstanceCard[] peers = [.. _instance.View.Answers.Where(card => card.Member?.Cluster == _member.ClusterId)];
        if (
            peers.MaxBy(static card => card.Member!.Applied.Index)?.Member!.Applied is { } newest
            && newest.Index > (_reported?.Index ?? -1)
        )
            _reported = newest;
        if (HasLog || Array.Exists(peers, static card => card.Member!.HasLog))
            _lifeSeenAt = now.Micros;
        UpdateAddresses(peers);
        _sighting.Update(Newest, peers);
        Namesakes.Poll(now.Micros);
        Peers.Update(Newest.Configuration, IsDeparting);
        Stop.Poll(now.Micros, Newest.Configuration);
        if (FindReasonToLeave(now.Micros) is { } reason)
            Leave(reason);
        else
            _autopilot.Poll(now.Micros);
    }

    private PendingRepairs FindRepairs() =>
        new(_member.Sessions.Configuration, Peers, _member.Links, _member.Groups!, _member.Health.Survey);

    private ManagedFact DescribeOwnFact() =>
        new(
            _instance.Settings.Voters,
            _member.Sessions.Leading ? _autopilot.Target.Voters : 0,
            _autopilot.Readiness.AwaitsReplicas || Stop.HandsOver
        );

    private bool OwesDial(Contact contact) =>
        _member.Sessions.Leading && contact.Answer is { AwaitsDial: true } card && card.Address == contact.Address;

    private bool IsMissing(ConfiguredMember m) => !_member.PeerView.IsLinked(m.Id);

    private void UpdateAddresses(InstanceCard[] peers)
    {
        var configuration = Newest.Configuration;
        List<(ReplicaId, string)> addresses = [.. configuration.Members.Select(m => (m.Id, KnownAddressOf(m)))];
        if (!addresses.SequenceEqual(Addresses))
            Addresses = addresses;

        string KnownAddressOf(ConfiguredMember m) =>
            _member.PeerView.DirectoryOf(m.Id) == m.Directory && _member.Mesh.AdvertisedBy(m.Id) is { Length: > 0 } advertised
                ? advertised
                : Array.Find(peers, card => card.Directory == m.Directory)?.Address ?? m.Address;
    }

    private string? FindReasonToLeave(long now)
    {
        var self = _member.Options.Self;
        long namedAt = Math.Max(_instance.Directory.AdmittedAt, Own.Configuration.Names(self, Directory) ? Own.Index : 0);
        Mutants.Swap(Mutant.OldConfigurationRemovesMember, ref namedAt, -1);
        bool Excludes(ConfigurationAt? committed) => committed?.Index > namedAt && !committed.Configuration.Names(self, Directory);
        if (Excludes(_reported) || Excludes(Applied) || (_member.Removed && _member.Removals.RemovedAt > namedAt))
            return "this member was removed from the cluster";
        if (Directory != _instance.Directory.Directory)
            return "this member has abandoned its data directory";
        return now - _lifeSeenAt >= StillbornMicros ? "no member of this cluster that has any data answers" : null;
    }

    private void Leave(string reason)
    {
        if (Stop.HasDeparted || ForcedStop is not null)
            return;
        _instance.Clusters.Save();
        _instance.Directory.MarkRemoved();
        if (IsDeparting)
        {
            Stop.EndDeparture("this member has left the cluster");
            return;
        }
        string line = $"{reason}. Its data is set aside, and it joins again under a new identity";
        _member.Notes.Log(LogEvent.Removed, Severity.Warning, line);
        ForcedStop = new ForcedStop(StopReason.Removed, line);
    }
}
