using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Joining;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>Collects the handshakes of other clusters and the peers' reports for <see cref="RivalRules"/>, and enforces its decision.</summary>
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
    private RivalDecision _decision = new(RivalReason.None, ClusterWait.None, 0, IsAsking: true);
    private ConflictFindings _onCards;
    private long _begunAt = Instant.Never;
    private long _firstAnswerAt;
    private bool _hasChanged;
    private bool _hasServed;

    /// <summary>Gets the conflict and its remedy, or an empty string if no other cluster answers.</summary>
    public string Conflict { get; private set; } = "";

    /// <summary>Gets what the member waits for before it serves, or <see langword="null"/> if it may serve.</summary>
    public string? WaitingFor =>
        _decision.Verdict switch
        {
            RivalVerdict.KeepAsking => FirstAnswers,
            RivalVerdict.Yield => Shutdown,
            RivalVerdict.WaitForLocks => Locks,
            RivalVerdict.WrongDirectory => Restart,
            _ => null,
        };

    /// <inheritdoc cref="RivalDecision.Findings"/>
    public ConflictFindings Findings => _decision.Findings;

    /// <summary>Gets a value indicating whether a cluster answers that was restored or recovered from this one.</summary>
    public bool HasSuccessor => _answers.Claims.Any(c => c.Origin == member.ClusterId);

    public long NextWake { get; private set; } = Instant.Never;

    private ClusterOrigin? Origin => bootstrap.Formed?.Origin;

    private NamesakeClusters? Namesakes => member.Managed?.Namesakes;

    private bool HasServed => _hasServed || member.Serving;

    private bool TrustsClaims => member.Options.Group is null;

    private bool IsMinority =>
        2 * member.KnownConfiguration.Members.Count(static m => m.Directory != 0)
        <= Math.Max(member.KnownConfiguration.Members.Length, member.Options.Members.Count);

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
        var cards = Namesakes?.Finding;
        var onCards = cards?.Findings ?? ConflictFindings.None;
        (_hasChanged, _onCards) = (_hasChanged || onCards != _onCards, onCards);
        ForgetOutdated(now);
        bool hasFindings = Findings != ConflictFindings.None || _reports.Count > 0;
        bool isWaiting = _decision.IsAsking || WaitingFor is not null || member.Store.Identity.Wait != ClusterWait.None;
        if (_hasChanged || isWaiting || (hasFindings && !member.Serving))
            Update(Collect(), cards, now.Micros);
    }

    private void Begin(Instant now)
    {
        _begunAt = now.Micros;
        _expected.OnFormed(now);
        var wait = member.Store.Identity.Wait;
        _hasChanged |= wait == ClusterWait.Unwanted;
        bool resumesWait = wait != ClusterWait.None;
        Mutants.Swap(Mutant.LockWaitForgottenAtRestart, ref resumesWait, false);
        _decision = _decision with { Wait = wait, LocksExpireAt = resumesWait ? now.Micros + LockMicros : 0 };
        if (wasFormed && TrustsClaims && member.Options.Instance is null)
            _swap.Begin(member.KnownConfiguration);
    }

    private void ForgetOutdated(Instant now)
    {
        for (int i = _reports.Count - 1; i >= 0; i--)
        {
            var peer = new ReplicaId(_reports.Keys[i]);
            if (member.Mesh.ClusterOf(peer) != member.ClusterId)
                OnReport(peer, ConflictFindings.None);
        }
        _hasChanged |= _expected.Expire(now);
        _hasChanged |= _answers.Expire(now);
    }

    private HandshakeEvidence Collect()
    {
        var known = member.KnownConfiguration;
        var claims = _answers.Claims.Select(c => new RivalClaim(c, _answers.Calls(c.Cluster), Namesakes?.HasCardOf(c.Cluster) == true));
        return new([.. claims], [.. _reports.Values], known.Members.Length)
        {
            FirstAnswerAt = _firstAnswerAt,
            Origin = Origin,
            TrustsClaims = TrustsClaims,
            IsMinority = IsMinority,
            HasServed = HasServed,
            HasAlwaysBeenAlone = root is not null && member.Host!.Recorded is { Index: 0, Configuration.Members.Length: 1 },
            ListsStranger = member.Options.Members.Any(listed => known.Find(listed.Id) is null),
            HasForeignList = _swap.Owner != 0,
            HasMoved = _swap.HasMoved,
            IsCalled = _expected.Caller is not null,
            IsCalledSinceFormation = _expected.IsSinceFormation,
            AsksUntil = _begunAt + (_answers.IsEmpty ? LinkLimits.DialMicros : ClusterAnswers.AnswerMicros), // a cluster may dial back
            HasDialedAll = known
                .Members.Select(static m => m.Id)
                .Concat(member.Options.Members.Select(static m => m.Id))
                .All(member.Mesh.HasDialed),
            IsHeldBack = root?.Partition.Sessions.Table.HoldBack is not null,
            HasLocks = root is not null,
            LockMicros = LockMicros,
        };
    }

    private void Update(HandshakeEvidence seen, CardFinding? cards, long now)
    {
        var before = _decision;
        _decision = RivalRules.Decide(seen, cards, _decision, now);
        if (_hasChanged || _decision.IsUnwanted != before.IsUnwanted)
            Report(DescribeConflict(seen, cards, now));
        _hasChanged = false;
        member.Store.IdentityWriter.SaveWait(_decision.Wait);
        if (root is not null && (_decision.RestartsHoldBack || _decision.Verdict != before.Verdict))
            NotifyPartitions(root, _decision.RestartsHoldBack, hasNewVeto: _decision.Verdict != before.Verdict);
        NextWake = Math.Min(Math.Min(_answers.NextExpiry, _expected.ExpiresAt), _decision.IsAsking ? seen.AsksUntil : Instant.Never);
        if (_decision.LocksExpireAt != 0)
            NextWake = Math.Min(NextWake, _decision.LocksExpireAt);
    }

    private void Report(string conflict)
    {
        if (conflict == Conflict)
            return;
        Conflict = conflict;
        if (conflict.Length > 0)
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Error, conflict);
        else
            member.Notes.Log(LogEvent.ClusterConflict, Severity.Info, "no member of another cluster answers any more");
    }

    private string DescribeConflict(HandshakeEvidence seen, CardFinding? cards, long now)
    {
        if (_swap.Owner != 0)
            return ClusterConflictText.WrongDirectory(member.ClusterId, _swap.Owner);
        if (!_decision.IsUnwanted && !Array.TrueForAll(seen.Claims, claim => RivalRules.IsLeftToCards(claim, seen, cards, now)))
            return ClusterConflictText.Of(member.ClusterId, Origin?.Cluster ?? 0, _answers.All);
        if (_decision.IsUnwanted || RivalRules.IsFoundByMajority(seen, Findings, ConflictFindings.IsExpected))
            return ClusterConflictText.Expected(_expected.Caller);
        if (_onCards != ConflictFindings.None)
            return Conflict; // the status shows the description of NamesakeClusters instead
        byte witness = _reports.FirstOrDefault(static report => report.Value.HasFlag(ConflictFindings.Answers)).Key;
        return witness == 0 ? "" : ClusterConflictText.SeenBy(new ReplicaId(witness));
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
