namespace Quorate.Runtime.Joining;

/// <summary>Collects the cards and notices of other clusters with this name for <see cref="RivalRules"/>, and stores its finding.</summary>
internal sealed class NamesakeClusters(Instance instance, Member member)
{
    /// <summary>How long a starting member waits for DNS, and then for the first cards.</summary>
    private const long DiscoveryMicros = 6_000_000;

    private readonly HashSet<ulong> _clustersWithCards = [];
    private CardFinding _finding = new(null, false, member.Now.Micros, IsAsking: true);
    private long _asksUntil = member.Now.Micros + DiscoveryMicros;
    private long _servedAt = CardEvidence.LongAgo;
    private long _servingSinceMillis = long.MaxValue;

    /// <summary>Gets the finding of the last poll. Its rival is the stored one, which an operator can retire at any time.</summary>
    public CardFinding Finding => ReferenceEquals(_finding.Rival, Clusters.Rival) ? _finding : _finding with { Rival = Clusters.Rival };

    /// <summary>Gets the wall-clock time at which this process last saw its cluster serve, or 0.</summary>
    public long ServedMillis =>
        _servedAt == CardEvidence.LongAgo ? 0 : member.Now.WallMillis - (member.Now.Micros - _servedAt) / Instant.MicrosPerMilli;

    /// <summary>Gets both clusters and the remedy, or an empty string if there is no rival.</summary>
    public string Conflict => _finding.Reported is { } reported ? Describe(reported) : "";

    private KnownClusters Clusters => instance.Clusters;

    private ClusterSighting Own => Clusters.Sighting!;

    private ClusterSighting? Successor => Clusters.FindSuccessor(View.Discovery);

    private InstanceView View => instance.View;

    public bool IsOfRival(InstanceCard card) => card.Sighting is { HasLog: true } other && other.Cluster != member.ClusterId;

    /// <summary>Counts a past card too: handshakes are remembered for a while after a cluster was cut off or retired.</summary>
    public bool HasCardOf(ulong cluster) => _clustersWithCards.Contains(cluster);

    /// <summary>
    /// Returns the answer that makes a caller of release 0.3.0 set its data aside, or <see langword="null"/> if it may stay. The answer
    /// states this cluster's members as the last configuration of the caller's cluster (joining.md §7.2).
    /// </summary>
    public InstanceCard? Dismiss(InstanceCard caller)
    {
        if (caller.Member is not { } theirs || !RivalRules.Dismisses(Own, _servedAt, RivalCard.Of(caller), member.Now.Micros))
            return null;
        _clustersWithCards.Add(theirs.Cluster);
        member.Notes.Log(
            LogEvent.ClusterConflict,
            Severity.Warning,
            $"the member at {caller.Address} has returned with {ClusterText.NameOf(theirs.Cluster)}, which an operator has confirmed as "
                + "gone. It runs release 0.3.0, so it is told to set its data aside"
        );
        var last = new ConfigurationAt(long.MaxValue, Own.Members.Configuration);
        return instance.CreateCard() with { Sighting = caller.Sighting, Member = new(member.Options.Self, theirs.Record, last) };
    }

    public void Poll(long now)
    {
        ObserveOwnCluster(now);
        DismissDrill();
        foreach (var card in View.Answers)
            if (card.Member is { IsOfEarlierRelease: false } theirs)
                _clustersWithCards.Add(theirs.Cluster);
        var logged = (_finding.Reported?.Cluster, _finding.Rival is not null);
        _finding = RivalRules.FindRival(Collect(), Finding, now);
        Clusters.SetRival(_finding.Rival);
        if (logged == (_finding.Reported?.Cluster, _finding.Rival is not null))
            return;
        if (_finding.Reported is null)
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Info, "no other cluster of this name answers any more");
        else
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Error, Conflict);
    }

    private CardEvidence Collect() =>
        new(
            Own,
            [.. View.Answers.Where(card => card.Sighting is { } other && other.Cluster != member.ClusterId).Select(RivalCard.Of)],
            _servedAt
        )
        {
            Successor = Successor,
            Silent =
            [
                .. View
                    .Contacts.Where(static c => c is { Answer: null, State: not ContactState.Vacant, Source: not AddressSource.Mentioned })
                    .Select(static c => (c.Address, c.Card is null ? null : (ulong?)(c.Card.Member?.Cluster ?? 0))),
            ],
            AsksUntil = _asksUntil,
            HasAskedAll = View.HasAskedAll,
            HasReadNotices = View.Discovery?.Notices is not null,
            ReplacesLostCluster = instance.Settings.ReplacesLostCluster,
        };

    private void ObserveOwnCluster(long now)
    {
        if (now - _servedAt >= RivalRules.DormantMicros)
            _servingSinceMillis = long.MaxValue;
        if (member.Serving && Clusters.Rival is null)
            (_servedAt, _servingSinceMillis) = (now, Math.Min(_servingSinceMillis, member.Now.WallMillis));
        foreach (var contact in View.Contacts)
            if (contact.Answer?.Member is { IsServing: true } peer && peer.Cluster == Own.Cluster)
                _servedAt = Math.Max(_servedAt, contact.HeardAt);
        if (View.Discovery is not null)
            _asksUntil = Math.Min(_asksUntil, now + RivalRules.CardMicros);
    }

    private void DismissDrill()
    {
        if (!member.Serving || Successor is not { } drill || !RivalRules.IsDrill(drill, Own, _servingSinceMillis))
            return;
        Clusters.Remember(Own with { OutlivedMillis = drill.CreatedMillis + 1 });
        member.Notes.Log(
            LogEvent.ClusterConflict,
            Severity.Warning,
            $"{ClusterText.Describe(drill, member.Now.WallMillis)} has the name and the backupDirectory of this cluster, which keeps serving. "
                + "If it is a restore drill, delete its files there afterward. Otherwise, stop one of the two clusters"
        );
    }

    private string Describe(ClusterSighting rival)
    {
        long now = member.Now.WallMillis;
        string[] addresses = [.. View.Answers.Where(card => card.Member?.Cluster == rival.Cluster).Select(static card => card.Address)];
        string place =
            addresses.Length > 0 ? $"answers at {Health.ListFormat.JoinTruncated([.. addresses.Order(StringComparer.Ordinal)], ", ")}"
            : rival.Cluster == Successor?.Cluster ? "has served in its place, as backupDirectory shows"
            : "does not answer now";
        string effect = Clusters.Rival is not null
            ? "This cluster serves no clients, and keeps its data for as long as its disks exist"
            : "They are never merged";
        return $"two clusters are named {instance.Settings.ClusterName}: this member belongs to {ClusterText.Describe(Own, now)}, and "
            + $"{ClusterText.Describe(rival, now)} {place}. {effect}. Choose the one to give up, and run "
            + $"`{instance.Settings.RecoveryCommand} --retire CLUSTER`";
    }
}
