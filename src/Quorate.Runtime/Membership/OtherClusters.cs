using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>What a member has itself seen of other clusters. It reports this to its peers.</summary>
internal enum ConflictLevel : byte
{
    None,

    /// <summary>Another cluster answers.</summary>
    Answers,

    /// <summary>Another cluster answers, and this one must not serve.</summary>
    Yields,
}

/// <summary>
/// Detects that two clusters answer in one member list, where both could grant the same lock, and decides whether this one may serve
/// (storage.md §6.6).
/// </summary>
internal sealed class OtherClusters(Member member, ClusterBootstrap bootstrap, SessionMember? root, Instant started)
{
    // The values of ServingVeto.WaitingFor.
    public const string FirstAnswers = "the first answers of the listed members";
    public const string Shutdown = "the members of the other cluster to stop";
    public const string Locks = "the locks of the other cluster to time out";

    /// <summary>How long an answer counts. It spans a redial, and a dial at another address of the member that times out.</summary>
    public const long AnswerMicros = 2 * LinkLimits.DialMicros;

    private readonly List<Answer> _answers = [];
    private readonly SortedList<byte, ConflictLevel> _reports = [];
    private long _asksUntil = started.Micros + LinkLimits.DialMicros;
    private long _locksExpireAt;
    private bool _hasChanged;
    private bool _mustYield;

    private readonly record struct Answer(ReplicaId Dialed, string Address, ClusterClaim Claim, long Until);

    /// <summary>Gets the conflict and its remedy, or an empty string if no other cluster answers.</summary>
    public string Conflict { get; private set; } = "";

    public ConflictLevel Level { get; private set; }

    /// <summary>Gets a value indicating whether a cluster answers that was restored or recovered from this one.</summary>
    public bool HasSuccessor => _answers.Exists(a => a.Claim.Origin == member.ClusterId);

    public long NextWake { get; private set; } = Instant.Never;

    private ClusterOrigin? Origin => bootstrap.Formed?.Origin;

    /// <summary>Gets a value indicating whether at most half of the members in this member's list have joined its cluster.</summary>
    private bool IsMinority =>
        2 * member.KnownConfiguration.Members.Count(static m => m.Directory != 0)
        <= Math.Max(member.KnownConfiguration.Members.Length, member.Options.Members.Count);

    /// <summary>Gets a value indicating whether a claim can stop this member. A keyed group trusts no single member.</summary>
    private bool MayYield => member.Options.Group is null && (Origin is not null || IsMinority);

    /// <inheritdoc cref="IMeshHandler.Describe"/>
    public ClusterClaim Describe(ClusterClaim claim) =>
        claim with
        {
            Origin = Origin?.Cluster ?? 0,
            HasQuorum = member.Host is not null && VoterReachability.HasQuorum(member),
        };

    /// <summary>Records an answer. A caller counts only if it is of the origin: any cluster can list this address by mistake.</summary>
    public void OnAnswer(ReplicaId dialed, string address, ClusterClaim claim)
    {
        if (dialed.IsNone && claim.Cluster != Origin?.Cluster)
            return;
        _answers.RemoveAll(a => a.Dialed == dialed && (!dialed.IsNone || a.Claim.Member == claim.Member));
        _answers.Add(new Answer(dialed, address, claim, member.Now.Micros + AnswerMicros));
        _hasChanged = true;
    }

    /// <summary>Records what a member of this cluster has seen, because the other cluster may reach only some members.</summary>
    public void OnReport(ReplicaId peer, ConflictLevel level)
    {
        Mutants.Swap(Mutant.ConflictNotShared, ref level, ConflictLevel.None);
        _hasChanged |= _reports.GetValueOrDefault(peer.Value) != level;
        if (level == ConflictLevel.None)
            _reports.Remove(peer.Value);
        else
            _reports[peer.Value] = level;
    }

    public void OnLinkUp(ReplicaId peer) => _hasChanged |= _answers.RemoveAll(a => a.Dialed == peer) > 0;

    /// <summary>Runs before the partitions decide whether they serve.</summary>
    public void Poll(Instant now)
    {
        if (_hasChanged || Conflict.Length > 0 || _asksUntil != 0 || _locksExpireAt != 0)
            Update(now.Micros);
    }

    private void Update(long now)
    {
        foreach (byte gone in _reports.Keys.Where(id => member.Mesh.ClusterOf(new ReplicaId(id)) != member.ClusterId).ToArray())
            OnReport(new ReplicaId(gone), ConflictLevel.None);
        if (_answers.RemoveAll(a => now >= a.Until) > 0 || _hasChanged)
            Evaluate();
        if (now >= _asksUntil || !MayYield || HasAskedAll())
            _asksUntil = 0;
        if (now >= _locksExpireAt)
            _locksExpireAt = 0;
        if (root is not null)
            Enforce(now, root.Partition.Sessions);
        NextWake = _answers
            .Select(static a => a.Until)
            .Append(_asksUntil)
            .Append(_locksExpireAt)
            .Where(at => at > now)
            .DefaultIfEmpty(Instant.Never)
            .Min();
    }

    private bool HasAskedAll()
    {
        var listed = member.KnownConfiguration.Members.Select(static m => m.Id).Concat(member.Options.Members.Select(static m => m.Id));
        bool hasAsked = listed.All(member.Mesh.HasDialed);
        Mutants.Swap(Mutant.NewClusterServesUnasked, ref hasAsked, true);
        return hasAsked;
    }

    private void Evaluate()
    {
        _hasChanged = false;
        bool yieldsToList = IsMinority && _answers.Exists(static a => a.Claim.HasQuorum);
        bool yieldsToOrigin = HasOriginQuorum();
        Mutants.Swap(Mutant.MinorityOfListServes, ref yieldsToList, false);
        Mutants.Swap(Mutant.NewClusterIgnoresOldQuorum, ref yieldsToOrigin, false);
        Mutants.Swap(Mutant.NewClusterYieldsToOneMember, ref yieldsToOrigin, _answers.Count > 0);
        Level =
            MayYield && (yieldsToList || yieldsToOrigin) ? ConflictLevel.Yields
            : _answers.Count > 0 ? ConflictLevel.Answers
            : ConflictLevel.None;
        _mustYield = Level == ConflictLevel.Yields || (MayYield && _reports.ContainsValue(ConflictLevel.Yields));
        string conflict = ClusterConflictText.Of(
            member.ClusterId,
            Origin?.Cluster ?? 0,
            _answers.OrderBy(static a => a.Dialed.IsNone).Select(static a => (a.Claim, a.Address))
        );
        if (conflict.Length == 0 && _reports.Count > 0)
            conflict = ClusterConflictText.SeenBy(new ReplicaId(_reports.Keys[0]));
        if (conflict == Conflict)
            return;
        Conflict = conflict;
        if (conflict.Length > 0)
            member.Notes.Log(LogEvent.ClusterConflict, 3, conflict);
        else
            member.Notes.Log(LogEvent.ClusterConflict, 1, "no member of another cluster answers any more");
    }

    /// <summary>Older releases make no claim about their quorum, so the voters that answer are counted too.</summary>
    private bool HasOriginQuorum()
    {
        if (Origin is not { } origin)
            return false;
        var claims = _answers.ConvertAll(static a => a.Claim).FindAll(c => c.Cluster == origin.Cluster);
        return claims.Exists(static c => c.HasQuorum) || origin.IsMajority(claims.Select(static c => c.Member));
    }

    private void Enforce(long now, SessionHost sessions)
    {
        bool isHeldBack = sessions.Table.HoldBack is not null;
        bool restarts = isHeldBack && Conflict.Length > 0;
        Mutants.Swap(Mutant.NewClusterIgnoresOldMembers, ref restarts, false);
        bool yields = _mustYield && !isHeldBack;
        var options = member.Options.Sessions;
        if (yields)
            _locksExpireAt = now + options.MaxTimeoutMillis * Instant.MicrosPerMilli + 2 * options.ServeWithoutLeaderMicros;
        Mutants.Swap(Mutant.OtherClustersLocksNotAwaited, ref _locksExpireAt, 0);
        string? awaited =
            yields ? Shutdown
            : _locksExpireAt != 0 ? Locks
            : _asksUntil != 0 ? FirstAnswers
            : null;
        bool hasChanged = awaited != sessions.Veto.WaitingFor;
        sessions.Veto.WaitingFor = awaited;
        if (!restarts && !hasChanged)
            return;
        foreach (var partition in (root!.Groups?.All ?? []).Prepend(root.Partition))
        {
            if (restarts)
                partition.Sessions.RestartHoldBack();
            if (hasChanged)
                partition.Sessions.HasNewRequests = true; // gives it a turn
        }
    }
}
