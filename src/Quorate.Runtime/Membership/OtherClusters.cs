using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>What a member has itself seen of other clusters. It reports this to its peers.</summary>
[Flags]
internal enum ConflictFindings : byte
{
    None = 0,

    /// <summary>Another cluster answers.</summary>
    Answers = 1,

    /// <summary>That cluster is a rival: it may have the same clients.</summary>
    HasRival = 2,

    /// <summary>This cluster must not serve beside its rival.</summary>
    Yields = 4,

    /// <summary>The member has yielded, and locks of the rival may still be valid.</summary>
    AwaitsLocks = 8,

    /// <summary>An unlisted cluster expects its own member at this member's address.</summary>
    IsExpected = 16,

    /// <summary>It has done so since this cluster was formed.</summary>
    WasAlwaysExpected = 32,
}

/// <summary>
/// Detects that two clusters answer in one member list, where both could grant the same lock, and decides whether this one may serve
/// (storage.md §6.6).
/// </summary>
/// <param name="root">The member's root partition, or <see langword="null"/> in a register group, which has no locks.</param>
/// <param name="wasFormed">Whether the data directory belonged to a cluster before this start.</param>
internal sealed class OtherClusters(Member member, ClusterBootstrap bootstrap, SessionMember? root, bool wasFormed)
{
    // The values of WaitingFor.
    public const string FirstAnswers = "the first answers of the listed members";
    public const string Shutdown = "the members of the other cluster to stop";
    public const string Locks = "the locks of the other cluster to time out";
    public const string Restart = "a restart with the correct data directory and member list";

    private readonly ClusterAnswers _answers = new();
    private readonly SwappedDirectoryDetector _swap = new(member.Options, member.Mesh);
    private readonly ExpectedAddress _expected = new(isNew: !wasFormed);
    private readonly SortedList<byte, ConflictFindings> _reports = [];
    private ConflictFindings _own;
    private ConflictFindings _reported;
    private ConflictFindings _onCards;
    private long _begunAt = Instant.Never;
    private long _locksExpireAt;
    private long _firstAnswerAt;
    private bool _hasChanged;
    private bool _hasServed;
    private bool _isAsking = true;

    /// <summary>Whether this cluster was formed by members that another cluster still counts as its own.</summary>
    private bool _isUnwanted;

    /// <summary>Gets the conflict and its remedy, or an empty string if no other cluster answers.</summary>
    public string Conflict { get; private set; } = "";

    /// <summary>Gets what the member waits for before it serves, or <see langword="null"/> if it may serve.</summary>
    public string? WaitingFor { get; private set; }

    public ConflictFindings Findings => _locksExpireAt == 0 ? _own : _own | ConflictFindings.AwaitsLocks;

    /// <summary>Gets a value indicating whether a cluster answers that was restored or recovered from this one.</summary>
    public bool HasSuccessor => _answers.Claims.Any(c => c.Origin == member.ClusterId);

    public long NextWake { get; private set; } = Instant.Never;

    private ClusterOrigin? Origin => bootstrap.Formed?.Origin;

    private Joining.NamesakeClusters? Namesakes => member.Managed?.Namesakes;

    private ClusterWait SavedWait => member.Store.Identity.Wait;

    /// <summary>Gets a value indicating whether the settings list a member that this cluster's configuration lacks.</summary>
    private bool ListsStranger => member.Options.Members.Any(listed => member.KnownConfiguration.Find(listed.Id) is null);

    /// <summary>Gets a value indicating whether the member has served since its start.</summary>
    private bool HasServed => _hasServed || member.Serving;

    /// <summary>Gets a value indicating whether a claim can stop this member. A keyed group trusts no single member.</summary>
    private bool TrustsClaims => member.Options.Group is null;

    /// <summary>Gets a value indicating whether at most half of the members in this member's list have joined its cluster.</summary>
    private bool IsMinority =>
        2 * member.KnownConfiguration.Members.Count(static m => m.Directory != 0)
        <= Math.Max(member.KnownConfiguration.Members.Length, member.Options.Members.Count);

    private bool MayYield => TrustsClaims && (Origin is not null || IsMinority);

    /// <summary>Gets a value indicating whether the cluster has never had another member, so that its list cannot be outdated.</summary>
    private bool HasAlwaysBeenAlone => root is not null && member.Host!.Recorded is { Index: 0, Configuration.Members.Length: 1 };

    /// <summary>Gets the end of the wait for first answers. It is later if a cluster answers, which may still dial back.</summary>
    private long AsksUntil => _begunAt + (_answers.IsEmpty ? LinkLimits.DialMicros : ClusterAnswers.AnswerMicros);

    private long LockMicros =>
        member.Options.Sessions.MaxTimeoutMillis * Instant.MicrosPerMilli + 2 * member.Options.Sessions.ServeWithoutLeaderMicros;

    /// <inheritdoc cref="IMeshHandler.Describe"/>
    public ClusterClaim Describe(ClusterClaim claim) =>
        member.Host is null
            ? claim
            : claim with
            {
                Origin = Origin?.Cluster ?? 0,
                HasQuorum = VoterReachability.HasQuorum(member.PeerView),
                Defers = TrustsClaims && IsMinority && !HasServed,
            };

    /// <summary>Records an answer. Any cluster can dial this address by mistake, so only calls of known clusters count.</summary>
    public void OnAnswer(ReplicaId dialed, string address, ClusterClaim claim)
    {
        bool isOfOrigin = claim.Cluster == Origin?.Cluster;
        _hasChanged |= !isOfOrigin && _swap.OnAnswer(dialed.IsNone, address, claim);
        if (dialed.IsNone && !isOfOrigin && !_answers.IsListed(claim.Cluster))
            return;
        if (_answers.IsEmpty)
            _firstAnswerAt = member.Now.Micros;
        _answers.Add(dialed, address, claim, member.Now);
        _hasChanged = true;
    }

    /// <summary>Records a caller that counts on a member with this id. One in the configuration is judged by its answers.</summary>
    public void OnRefusing(in HandshakeMessage caller, RefusalReason reason)
    {
        bool isListed = member.KnownConfiguration.Find(caller.Id) is not null;
        if (
            reason != RefusalReason.OtherCluster
            || !caller.CountsOnTarget
            || isListed
            || caller.Cluster == Origin?.Cluster
            || !TrustsClaims
        )
            return;
        _expected.OnCall(caller, member.Now);
        _hasChanged = true;
    }

    /// <summary>Records what a member of this cluster has seen, because the other cluster may reach only some members.</summary>
    public void OnReport(ReplicaId peer, ConflictFindings findings)
    {
        Mutants.Swap(Mutant.ConflictNotShared, ref findings, ConflictFindings.None);
        _hasChanged |= _reports.GetValueOrDefault(peer.Value) != findings;
        if (findings == ConflictFindings.None)
            _reports.Remove(peer.Value);
        else
            _reports[peer.Value] = findings;
    }

    public void OnLinkUp(ReplicaId peer) => _hasChanged |= _answers.Forget(peer);

    /// <summary>Runs before the partitions decide whether they serve.</summary>
    public void Poll(Instant now)
    {
        if (_begunAt == Instant.Never)
            Begin(now);
        _hasServed = HasServed;
        var onCards = Namesakes?.Findings ?? ConflictFindings.None;
        (_hasChanged, _onCards) = (_hasChanged || onCards != _onCards, onCards);
        bool isWaiting = _isAsking || onCards != ConflictFindings.None || WaitingFor is not null || SavedWait != ClusterWait.None;
        if (_hasChanged || isWaiting || Conflict.Length > 0 || _reports.Count > 0 || _expected.Caller is not null)
            Update(now);
    }

    private void Begin(Instant now)
    {
        _begunAt = now.Micros;
        _expected.OnFormed(now);
        _hasChanged |= SavedWait == ClusterWait.Unwanted;
        bool resumesWait = SavedWait != ClusterWait.None;
        Mutants.Swap(Mutant.LockWaitForgottenAtRestart, ref resumesWait, false);
        if (resumesWait)
            _locksExpireAt = now.Micros + LockMicros;
        if (wasFormed && TrustsClaims && member.Options.Instance is null)
            _swap.Begin(member.KnownConfiguration);
    }

    private void Update(Instant now)
    {
        for (int i = _reports.Count - 1; i >= 0; i--)
        {
            var peer = new ReplicaId(_reports.Keys[i]);
            if (member.Mesh.ClusterOf(peer) != member.ClusterId)
                OnReport(peer, ConflictFindings.None);
        }
        _hasChanged |= _expected.Expire(now);
        if (_answers.Expire(now) || _hasChanged)
            Evaluate();
        _isAsking = _isAsking && now.Micros < AsksUntil && (MayYield || _swap.HasMoved) && !HasAskedAll();
        if (now.Micros >= _locksExpireAt)
            _locksExpireAt = 0;
        Enforce(now);
        NextWake = Math.Min(Math.Min(_answers.NextExpiry, _expected.ExpiresAt), _isAsking ? AsksUntil : Instant.Never);
        if (_locksExpireAt != 0)
            NextWake = Math.Min(NextWake, _locksExpireAt);
    }

    private bool HasAskedAll()
    {
        var listed = member.KnownConfiguration.Members.Select(static m => m.Id).Concat(member.Options.Members.Select(static m => m.Id));
        bool hasAsked = listed.All(member.Mesh.HasDialed) && (_answers.IsEmpty || !IsMinority);
        Mutants.Swap(Mutant.NewClusterServesUnasked, ref hasAsked, true);
        return hasAsked;
    }

    private void Evaluate()
    {
        _hasChanged = false;
        ClusterClaim[] rivals = [.. _answers.Claims.Where(IsRival)];
        _own = _answers.IsEmpty && _swap.Owner == 0 ? ConflictFindings.None : ConflictFindings.Answers;
        if (rivals.Length > 0)
            _own |= MustYield(Array.FindAll(rivals, c => !IsLeftToCards(c)))
                ? ConflictFindings.HasRival | ConflictFindings.Yields
                : ConflictFindings.HasRival;
        _own |= _onCards;
        EvaluateCalls();
        _reported = TrustsClaims ? _reports.Values.Aggregate(ConflictFindings.None, static (all, one) => all | one) : default;
        string conflict = DescribeConflict();
        if (conflict == Conflict)
            return;
        Conflict = conflict;
        if (conflict.Length > 0)
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Error, conflict);
        else
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Info, "no member of another cluster answers any more");
    }

    /// <summary>An unwanted member stays so while it is called or has the corrected list, because its data is still the wrong one.</summary>
    private void EvaluateCalls()
    {
        bool wasUnwanted = SavedWait == ClusterWait.Unwanted;
        bool isCalled = _expected.Caller is not null;
        if (isCalled)
            _own |= ConflictFindings.IsExpected;
        if (isCalled && (wasUnwanted || _expected.IsSinceFormation))
            _own |= ConflictFindings.WasAlwaysExpected;
        bool hasFullList = wasUnwanted && ListsStranger;
        Mutants.Swap(Mutant.CorrectedListEndsWait, ref hasFullList, false);
        _isUnwanted = hasFullList || (wasUnwanted && isCalled) || IsFoundByMajority(ConflictFindings.WasAlwaysExpected);
        Mutants.Swap(Mutant.ShortListFormsSecondCluster, ref _isUnwanted, false);
    }

    private string DescribeConflict()
    {
        if (_swap.Owner != 0)
            return ClusterConflictText.WrongDirectory(member.ClusterId, _swap.Owner);
        if (!_answers.Claims.All(IsLeftToCards) && !_isUnwanted)
            return ClusterConflictText.Of(member.ClusterId, Origin?.Cluster ?? 0, _answers.All);
        if (_isUnwanted || IsFoundByMajority(ConflictFindings.IsExpected))
            return ClusterConflictText.Expected(_expected.Caller);
        if (_onCards != ConflictFindings.None)
            return Conflict; // the status shows the description of NamesakeClusters instead
        byte witness = _reports.FirstOrDefault(static report => report.Value.HasFlag(ConflictFindings.Answers)).Key;
        return witness == 0 ? "" : ClusterConflictText.SeenBy(new ReplicaId(witness));
    }

    private bool IsFoundByMajority(ConflictFindings finding) =>
        2 * _reports.Values.Append(_own).Count(findings => findings.HasFlag(finding)) > member.KnownConfiguration.Members.Length;

    /// <summary>Determines whether a cluster may have the same clients as this one. Any other has merely taken over an address.</summary>
    private bool IsRival(ClusterClaim claim)
    {
        bool isRelated = Origin is { } origin && (claim.Cluster == origin.Cluster || claim.Origin == origin.Cluster);
        bool isRival = isRelated || claim.ListsCaller || _answers.Calls(claim.Cluster) || (!HasServed && HasAlwaysBeenAlone);
        Mutants.Swap(Mutant.AnyClusterIsARival, ref isRival, true);
        return isRival;
    }

    private bool MustYield(ClusterClaim[] rivals)
    {
        bool wasFirst = HasServed;
        Mutants.Swap(Mutant.ServingClusterYieldsToNewcomer, ref wasFirst, false);
        bool yieldsToList = IsMinority && Array.Exists(rivals, c => c.HasQuorum && !(wasFirst && c.Defers));
        bool yieldsToOrigin = HasOriginQuorum();
        Mutants.Swap(Mutant.MinorityOfListServes, ref yieldsToList, false);
        Mutants.Swap(Mutant.NewClusterIgnoresOldQuorum, ref yieldsToOrigin, false);
        Mutants.Swap(Mutant.NewClusterYieldsToOneMember, ref yieldsToOrigin, true);
        return MayYield && (yieldsToList || yieldsToOrigin);
    }

    /// <summary>Older releases make no claim about their quorum, so the voters that answer are counted too.</summary>
    private bool HasOriginQuorum()
    {
        if (Origin is not { } origin)
            return false;
        ClusterClaim[] claims = [.. _answers.Claims.Where(c => c.Cluster == origin.Cluster && !IsLeftToCards(c))];
        return Array.Exists(claims, static c => c.HasQuorum) || origin.IsMajority(claims.Select(static c => c.Member));
    }

    private bool IsLeftToCards(ClusterClaim claim) => Namesakes?.Judges(claim.Cluster, _firstAnswerAt) == true;

    private void Enforce(Instant now)
    {
        var findings = _own | _reported;
        bool isHeldBack = root?.Partition.Sessions.Table.HoldBack is not null;
        bool restartsHoldBack = isHeldBack && findings.HasFlag(ConflictFindings.HasRival);
        Mutants.Swap(Mutant.NewClusterIgnoresOldMembers, ref restartsHoldBack, false);
        bool yieldsWithPeers = findings.HasFlag(ConflictFindings.Yields) && (MayYield || Namesakes is not null);
        bool yields = !isHeldBack && (yieldsWithPeers || _isUnwanted || Namesakes is { Yields: true });
        if (yields && (root is not null || _isUnwanted))
            _locksExpireAt = now.Micros + LockMicros;
        Mutants.Swap(Mutant.OtherClustersLocksNotAwaited, ref _locksExpireAt, 0);
        member.Store.IdentityWriter.SaveWait(
            _locksExpireAt == 0 ? ClusterWait.None
            : _isUnwanted || SavedWait == ClusterWait.Unwanted ? ClusterWait.Unwanted
            : ClusterWait.Locks
        );
        bool joinsWait = !HasServed && _reported.HasFlag(ConflictFindings.AwaitsLocks);
        Mutants.Swap(Mutant.JoinerSkipsLockWait, ref joinsWait, false);
        string? before = WaitingFor;
        WaitingFor =
            _swap.Owner != 0 ? Restart
            : yields ? Shutdown
            : _locksExpireAt != 0 || joinsWait ? Locks
            : _isAsking || Namesakes is { IsAsking: true } ? FirstAnswers
            : null;
        if (root is not null && (restartsHoldBack || WaitingFor != before))
            NotifyPartitions(root, restartsHoldBack, hasNewVeto: WaitingFor != before);
    }

    private void NotifyPartitions(SessionMember owner, bool restartsHoldBack, bool hasNewVeto)
    {
        owner.Partition.Sessions.Veto.WaitingFor = WaitingFor;
        foreach (var partition in (owner.Groups?.All ?? []).Prepend(owner.Partition))
        {
            if (restartsHoldBack)
                partition.Sessions.RestartHoldBack();
            if (hasNewVeto)
                partition.Sessions.HasNewRequests = true; // gives it a turn
        }
    }
}
