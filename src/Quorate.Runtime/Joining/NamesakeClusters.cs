using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>
/// Decides from cards and notices whether a member's cluster must yield to another one with its name (joining.md §7).
/// <see cref="OtherClusters"/> enforces the result.
/// </summary>
internal sealed class NamesakeClusters(Instance instance, Member member)
{
    /// <summary>How long no member must have been seen serving before the cluster is dormant.</summary>
    private const long DormantMicros = 10_000_000;

    /// <summary>How long a starting member waits for DNS.</summary>
    private const long DiscoveryMicros = 6_000_000;

    /// <summary>How long it then waits for the first answers.</summary>
    private const long AnswerMicros = 2_000_000;

    private const long LongAgo = long.MinValue / 2;

    private long _asksUntil = member.Now.Micros + DiscoveryMicros;
    private long _yieldedAt = member.Now.Micros;
    private long _servedAt = LongAgo;
    private long _servingSinceMillis = long.MaxValue;
    private bool _stopsPeers;
    private (ulong Cluster, bool Yields) _logged;
    private ClusterSighting? _reported;

    /// <summary>Gets a value indicating whether the member has started, and does not know yet whether a rival answers.</summary>
    public bool IsAsking { get; private set; } = true;

    /// <summary>Gets the wall-clock time at which this process last saw its cluster serve, or 0.</summary>
    public long ServedMillis => _servedAt == LongAgo ? 0 : member.Now.WallMillis - (member.Now.Micros - _servedAt) / Instant.MicrosPerMilli;

    public bool Yields => Rival is not null;

    /// <summary>Gets what the peers are told. Only rule 2 stops those that serve, because the others rest on one member's history.</summary>
    public ConflictFindings Findings =>
        (_reported is null ? ConflictFindings.None : ConflictFindings.Answers)
        | (Yields ? ConflictFindings.HasRival : ConflictFindings.None)
        | (Yields && _stopsPeers ? ConflictFindings.Yields : ConflictFindings.None);

    /// <summary>Gets both clusters and the remedy, or an empty string if there is no rival.</summary>
    public string Conflict => _reported is null ? "" : Describe(_reported);

    private ClusterSighting Own => instance.Clusters.Sighting!;

    private ClusterSighting? Rival => instance.Clusters.Rival;

    private ClusterSighting? Successor => instance.Clusters.FindSuccessor(View.Discovery);

    private InstanceView View => instance.View;

    public bool IsOfRival(InstanceCard card) => card.Sighting is { HasLog: true } other && other.Cluster != member.ClusterId;

    /// <summary>Determines whether cards decide about a cluster that has appeared in a handshake. They may arrive a little later.</summary>
    public bool Judges(ulong cluster, long appearedAt)
    {
        bool judges =
            member.Now.Micros < appearedAt + AnswerMicros
            || View.Answers.Any(card => card.Member is { IsOfEarlierRelease: false } theirs && theirs.Cluster == cluster);
        Mutants.Swap(Mutant.YieldingVotersStopSuccessor, ref judges, false);
        return judges;
    }

    public void Poll(long now)
    {
        ObserveOwnCluster(now);
        DismissDrill();
        InstanceCard[] rivals = [.. View.Answers.Where(IsOfRival)];
        if (Rival is { } known)
            Reconsider(known, rivals);
        if (Rival is null)
            Judge(rivals, now);
        Report(Rival ?? Array.Find(rivals, static card => card.Member is not null)?.Sighting ?? Successor);
    }

    private void ObserveOwnCluster(long now)
    {
        if (now - _servedAt >= DormantMicros)
            _servingSinceMillis = long.MaxValue;
        if (member.Serving && !Yields)
            (_servedAt, _servingSinceMillis) = (now, Math.Min(_servingSinceMillis, member.Now.WallMillis));
        foreach (var contact in View.Contacts)
            if (contact.Answer?.Member is { IsServing: true } peer && peer.Cluster == Own.Cluster)
                _servedAt = Math.Max(_servedAt, contact.HeardAt);
        if (View.Discovery is not null)
            _asksUntil = Math.Min(_asksUntil, now + AnswerMicros);
        bool hasReadNotices = View.Discovery?.Notices is not null;
        Mutants.Swap(Mutant.ServedBeforeNoticesRead, ref hasReadNotices, true);
        bool isAsking = IsAsking && now < _asksUntil && _servedAt == LongAgo && !(View.HasAskedAll && hasReadNotices);
        Mutants.Swap(Mutant.ServedBeforeDiscovery, ref isAsking, false);
        IsAsking = isAsking;
    }

    /// <summary>A cluster that was restored while this one kept serving, and was not named as gone, has not replaced it.</summary>
    private void DismissDrill()
    {
        if (!member.Serving || Successor is not { } drill || drill.Supersedes(Own) || drill.CreatedMillis < _servingSinceMillis)
            return;
        instance.Clusters.Remember(Own with { OutlivedMillis = drill.CreatedMillis + 1 });
        member.Notes.Log(
            LogEvent.ClusterConflict,
            Severity.Warning,
            $"{ClusterText.Describe(drill, member.Now.WallMillis)} has the name and the backupDirectory of this cluster, which keeps serving. "
                + "If it is a restore drill, delete its files there afterward. Otherwise, stop one of the two clusters"
        );
    }

    private void Judge(InstanceCard[] rivals, long now)
    {
        bool isActive = now - _servedAt < DormantMicros;
        Predicate<InstanceCard> stops =
            isActive ? StopsActiveCluster
            : Own.HasServed ? StopsDormantCluster
            : StopsNewCluster;
        if ((Array.Find(rivals, stops)?.Sighting ?? FindStoppingNotice(isActive)) is not { } rival)
            return;
        (_stopsPeers, _yieldedAt) = (isActive, now);
        instance.Clusters.SetRival(rival);
    }

    /// <summary>Applies §7.1.</summary>
    private ClusterSighting? FindStoppingNotice(bool isActive)
    {
        var successor = Successor;
        bool isDormant = !isActive && !IsAsking;
        Mutants.Swap(Mutant.DormantClusterIgnoresNotice, ref isDormant, false);
        bool wasGivenUp = successor?.Supersedes(Own) == true;
        Mutants.Swap(Mutant.GivenUpClusterIgnoresNotice, ref wasGivenUp, false);
        return isDormant || wasGivenUp ? successor : null;
    }

    /// <summary>Applies rule 1.</summary>
    private bool StopsNewCluster(InstanceCard rival)
    {
        bool stops = rival.Member is not null || !instance.MayJoin(Own, rival.Sighting);
        Mutants.Swap(Mutant.NewClusterServesBesideNamesake, ref stops, false);
        return stops;
    }

    /// <summary>Applies rule 2.</summary>
    private bool StopsActiveCluster(InstanceCard rival)
    {
        bool stops =
            rival is { Member: { Rival: null } theirs, Sighting: { } other }
            && (
                other.Supersedes(Own) || (theirs.IsServing && other.Precedes(Own) && (theirs.IsOfEarlierRelease || !Own.Supersedes(other)))
            );
        Mutants.Swap(Mutant.LaterNamesakeKeepsServing, ref stops, false);
        return stops;
    }

    /// <summary>Applies rule 3.</summary>
    private bool StopsDormantCluster(InstanceCard rival)
    {
        bool stops =
            rival is { Member: { Rival: null } theirs, Sighting: { HasServed: true } other }
            && (theirs.HasQuorum || theirs.IsServing || (other.IsSuccessor && Own.Precedes(other)));
        Mutants.Swap(Mutant.DormantClusterServesBesideNamesake, ref stops, false);
        return stops;
    }

    /// <summary>Applies rule 4.</summary>
    private void Reconsider(ClusterSighting rival, InstanceCard[] cards)
    {
        rival = cards.Select(static card => card.Sighting!).Aggregate(rival, static (merged, seen) => merged.MergedWith(seen));
        bool endsWithRival = EndsWith(rival);
        Mutants.Swap(Mutant.NamesakeForgotten, ref endsWithRival, true);
        bool isOverruled = !_stopsPeers && _servedAt > _yieldedAt;
        bool isOver = endsWithRival && View.HasAskedAll && !View.Contacts.Any(contact => MayBelongTo(rival, contact));
        instance.Clusters.SetRival(isOverruled || isOver ? null : rival);
    }

    /// <summary>Determines whether this cluster was meant to replace the rival, or the rival has no data.</summary>
    private bool EndsWith(ClusterSighting rival) =>
        instance.Settings.ReplacesLostCluster
        || (rival.HasServed ? Own.Origin != 0 && rival.Precedes(Own) : Own.Origin != 0 || rival.Origin == 0);

    private bool MayBelongTo(ClusterSighting rival, Contact contact)
    {
        if (contact.Answer is { } card)
            return card.Sighting?.Cluster == rival.Cluster && StopsNewCluster(card);
        bool wasMember = contact.Card is { } last
            ? last.Member?.Cluster == rival.Cluster
            : Array.Exists(rival.Members.Configuration.Members, m => m.Address == contact.Address);
        return wasMember && contact.State != ContactState.Vacant && contact.Source != AddressSource.Mentioned;
    }

    private void Report(ClusterSighting? rival)
    {
        _reported = rival;
        if (_logged == (rival?.Cluster ?? 0, Yields))
            return;
        _logged = (rival?.Cluster ?? 0, Yields);
        if (rival is null)
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Info, "no other cluster of this name answers any more");
        else
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Error, Conflict);
    }

    private string Describe(ClusterSighting rival)
    {
        long now = member.Now.WallMillis;
        string[] addresses = [.. View.Answers.Where(card => card.Member?.Cluster == rival.Cluster).Select(static card => card.Address)];
        string place =
            addresses.Length > 0 ? $"answers at {Health.ListFormat.JoinTruncated([.. addresses.Order(StringComparer.Ordinal)], ", ")}"
            : rival.Cluster == Successor?.Cluster ? "has served in its place, as backupDirectory shows"
            : "does not answer now";
        string effect = Yields
            ? "This cluster serves no clients, and keeps its data for as long as its disks exist"
            : "They are never merged";
        return $"two clusters are named {instance.Settings.ClusterName}: this member belongs to {ClusterText.Describe(Own, now)}, and "
            + $"{ClusterText.Describe(rival, now)} {place}. {effect}. Choose the one to give up, and run "
            + $"`{instance.Settings.RecoveryCommand} --retire CLUSTER`";
    }
}
