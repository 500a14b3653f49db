using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>Agrees with the other candidates on the one proposal from which a cluster forms (joining.md §3).</summary>
internal sealed class Formation(Instance instance, long startedAt)
{
    private static readonly Candidacy s_agreeing = Candidacy.Forming("waiting for all instances to agree on a new cluster");

    private BootstrapRecord? _agreement = instance.Directory.Agreement is { Length: > 0 } stored ? BootstrapRecord.Decode(stored) : null;
    private long _proposerSeenAt;
    private ulong _awaited;

    /// <summary>Gets the id that the cluster has if the agreed proposal succeeds, or 0.</summary>
    public ulong AgreedCluster => _agreement?.ClusterId ?? 0;

    private JoinSettings Settings => instance.Settings;

    private JoinDirectory Directory => instance.Directory;

    private InstanceView View => instance.View;

    private ulong Proposer => _agreement?.Members[0].Directory ?? 0;

    private bool IsProposer => Proposer == Directory.Directory;

    /// <param name="objects">Whether it withholds its agreement. That also stops a proposer of release 0.3.0.</param>
    public InstanceCard Describe(InstanceCard card, bool objects) =>
        card with
        {
            FormsWith = Settings.MayForm ? Settings.Voters : 0,
            Agreement = objects ? null : _agreement,
            LastProposal = Directory.LastProposal,
        };

    /// <summary>Selects the unsettled addresses and the awaited candidate. A proposer awaits all that have not agreed.</summary>
    public bool IsUrgent(Contact contact, long now) =>
        contact.Answer is not { } card
        || !contact.IsSettled(now)
        || card.Directory == _awaited
        || (IsProposer && card.FormsWith > 0 && card.Agreement?.ClusterId != AgreedCluster);

    /// <summary>Takes the next step while no member is known, and returns what the candidate is waiting for.</summary>
    public Candidacy Poll(long now)
    {
        if (!Settings.MayForm)
            return Candidacy.Joining("waiting for an existing cluster, because allowForming is false");
        InstanceCard[] others =
        [
            .. View
                .Contacts.Where(c => c.MayRun(now) && c.Card!.FormsWith > 0)
                .OrderByDescending(static c => c.HeardAt)
                .Select(static c => c.Card!)
                .DistinctBy(static c => c.Directory)
                .OrderBy(static c => c.Directory),
        ];
        if (_agreement is not null && !IsProposer)
        {
            ReviewAgreement(now);
            return s_agreeing;
        }
        var lowest = others.FirstOrDefault(other => other.Directory < Directory.Directory);
        _awaited = lowest?.Directory ?? 0;
        if (FindObstacle(others, now) is { } obstacle)
            return obstacle;
        if (lowest is null)
            Propose(others);
        else if (lowest.Agreement?.FirstEpoch < Settings.FirstEpoch)
            return Candidacy.Blocked(
                $"no cluster forms while the settings differ: {lowest.Address} has a lower tokensAbove than this instance"
            );
        else if (lowest.Agreement is { } proposal && proposal.Members[0].Directory == lowest.Directory)
            Agree(proposal, now);
        else
            Withdraw();
        return others.Length + 1 < Settings.Voters
            ? Candidacy.Forming($"waiting for more instances: a new cluster needs {Settings.Voters}, and this one sees {others.Length + 1}")
            : s_agreeing;
    }

    /// <summary>Withdraws this candidate's own proposal. Its number is never used again.</summary>
    public void Withdraw()
    {
        if (IsProposer)
            Store(null);
    }

    /// <summary>Takes a new directory id, which no proposal and no cluster names.</summary>
    public void RenewDirectory()
    {
        _agreement = null;
        Directory.Renew();
    }

    /// <summary>Makes this candidate a member. Clients of a lost disposable cluster may hold locks, so its founders wait (§3.2).</summary>
    /// <param name="admittedAt">The index of a configuration that names this directory.</param>
    public void TakeSeat(ReplicaId id, BootstrapRecord record, long admittedAt)
    {
        bool awaitsLocks = Settings.IsDisposable && record.Members.Length > 1 && record.Contains(id, Directory.Directory);
        Mutants.Swap(Mutant.NewDisposableClusterServesAtOnce, ref awaitsLocks, false);
        Directory.Admit(id, record.ClusterId, record.Encode(), admittedAt, awaitsLocks ? ClusterWait.Locks : ClusterWait.None);
        string cluster = $"cluster {ClusterIds.Format(record.ClusterId)} ({Settings.ClusterName})";
        instance.EventLog.Log(
            LogEvent.Formed,
            Severity.Info,
            IsProposer ? $"{cluster} formed: {record.Configuration}" : $"joining {cluster} as member {id.Value}"
        );
    }

    /// <summary>
    /// Gives up the agreed proposal if its proposer can no longer decide it. A silent proposer may have decided, so this candidate then
    /// remembers that cluster, and takes a new directory id.
    /// </summary>
    private void ReviewAgreement(long now)
    {
        _awaited = Proposer;
        var contact = View.Contacts.Where(c => c.Card?.Directory == Proposer).MaxBy(static c => c.HeardAt);
        _proposerSeenAt = Math.Max(_proposerSeenAt, contact?.HeardAt ?? startedAt);
        if (contact?.Card is { } card && card.LastProposal >= _agreement!.Number && card.Agreement?.ClusterId != AgreedCluster)
            Store(null);
        else if (now - _proposerSeenAt >= Contact.SilenceMicros)
        {
            bool remembers = instance.Clusters.Sighting is not { HasLog: true };
            Mutants.Swap(Mutant.DecidedProposalForgotten, ref remembers, false);
            if (remembers)
                instance.Clusters.Remember(ClusterSighting.Of(_agreement!));
            RenewDirectory();
        }
    }

    private Candidacy? FindObstacle(InstanceCard[] others, long now)
    {
        if (View.Discovery is { Failure: { Length: > 0 } failure })
            return Candidacy.Forming($"no cluster forms while the discovery fails: {failure}");
        if (View.Answers.Where(static card => card.Objection.Length > 0).MinBy(static card => card.Directory) is { } objector)
            return Candidacy.Blocked($"{objector.Address} reports: {objector.Objection}");
        var unsettled = View.Contacts.Where(c => !c.IsSettled(now)).MaxBy(static c => c.State);
        Mutants.Swap(Mutant.FormedBeforeAllAnswered, ref unsettled, null);
        if (unsettled is { State: ContactState.Unusable })
            return Candidacy.Forming(
                $"no cluster forms while {unsettled.Address} cannot be asked ({unsettled.Failure}): it may belong to a cluster "
                    + "that is paused or starting, has another secret, or was started without --join"
            );
        if (unsettled is not null || View.Discovery is null || now - startedAt < Settings.FormingDelayMicros)
            return Candidacy.Searching;
        return others.Select(DescribeDifference).FirstOrDefault(static text => text is not null) is { } difference
            ? Candidacy.Blocked($"no cluster forms while the settings differ: {difference}")
            : null;
    }

    private string? DescribeDifference(InstanceCard other) =>
        other.Kind != instance.Kind || other.FormsWith != Settings.Voters
            ? $"{other.Address} has {other.Kind} and {other.FormsWith} voters, but this instance has {instance.Kind} and {Settings.Voters}"
            : Settings.DescribeLoopbackMix(other.Address);

    private void Agree(BootstrapRecord proposal, long now)
    {
        Store(proposal);
        _proposerSeenAt = now;
    }

    private void Propose(InstanceCard[] others)
    {
        ConfiguredMember[] founders =
        [
            new(new ReplicaId(1), Directory.Directory, true, Settings.Address),
            .. others
                .Take(Settings.Voters - 1)
                .Select(static (card, i) => new ConfiguredMember(new((byte)(i + 2)), card.Directory, true, card.Address)),
        ];
        if (founders.Length < Settings.Voters)
            Withdraw();
        else if (_agreement?.FirstEpoch != Settings.FirstEpoch || !_agreement.Members.SequenceEqual(founders))
            Store(
                new BootstrapRecord(Directory.LastProposal + 1, new(founders), Settings.Protocol)
                {
                    LargeRequests = Settings.LargeRequests,
                    FirstEpoch = Settings.FirstEpoch,
                    Origin = FindLostCluster(others),
                }
            );
        else if (HaveAllAgreed(others))
            Decide(_agreement);
    }

    /// <summary>Returns the cluster that an empty one replaces with onLoss=empty, if any candidate has seen it.</summary>
    private ClusterOrigin? FindLostCluster(InstanceCard[] others) =>
        others
            .Select(static card => card.Sighting)
            .Prepend(instance.Clusters.Sighting)
            .FirstOrDefault(static seen => seen is { HasLog: true })
            is { } lost
            ? ClusterOrigin.Of(lost.Cluster, lost.Members.Configuration)
            : null;

    private void Decide(BootstrapRecord record)
    {
        instance.Clusters.Remember(ClusterSighting.Of(record) with { CreatedMillis = instance.WallMillis });
        TakeSeat(record.Members[0].Id, record, admittedAt: 0);
        WarnOfRefusals();
        if (record.Origin is { } lost)
            instance.EventLog.Log(
                LogEvent.Formed,
                Severity.Warning,
                $"the new cluster is EMPTY, and replaces {ClusterText.NameOf(lost.Cluster)} (onLoss=empty)"
            );
    }

    /// <summary>A firewall that rejects looks like an instance that has not started, and waiting for those would block a first start.</summary>
    private void WarnOfRefusals()
    {
        string[] refusing =
        [
            .. View
                .Contacts.Where(static c =>
                    c is { State: ContactState.Vacant, FailureKind: CloseKind.Refused, Source: AddressSource.Listed }
                )
                .Select(static c => c.Address),
        ];
        if (refusing.Length >= Settings.Voters)
            instance.EventLog.Log(
                LogEvent.Formed,
                Severity.Warning,
                $"the new cluster has formed without {Health.ListFormat.JoinTruncated(refusing, ", ")}, where connections are refused. If instances are "
                    + "running there, a firewall may hide another cluster from this one: open their peer port"
            );
    }

    private bool HaveAllAgreed(InstanceCard[] others)
    {
        Mutants.Swap(Mutant.FormedWithoutAgreement, ref others, []);
        ulong cluster = AgreedCluster;
        return Array.TrueForAll(others, other => other.Agreement?.ClusterId == cluster);
    }

    private void Store(BootstrapRecord? agreement)
    {
        _agreement = agreement;
        Directory.SaveAgreement(agreement?.Encode() ?? [], IsProposer ? agreement!.Number : Directory.LastProposal);
    }
}
