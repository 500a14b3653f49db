using Quorate.Protocols.Quorums;
using Quorate.Runtime.Replica;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Detects a stale data directory: a restored backup of one member, a rolled-back disk, or a disk that lost synced writes (storage.md
/// §6.5). Such a member has lost promises that others rely on. docs/reference/operations/backup.md lists the cases in which a copy goes
/// undetected.
/// <code>
/// 1. Each member announces its directory's run number, its process nonce, its earlier starts, and its journal position at startup and now.
///    <see cref="JournalProgress"/> also reports the position before each acknowledgment.
/// 2. Peers persist and acknowledge this (<see cref="PeerDirectories"/>). A peer that has seen a later state reports the directory as
///    stale and ignores the member.
/// 3. A starting member does not participate until every quorum that includes it has a peer that acknowledged it, or until the start
///    timeout expires.
/// 4. A stale member does not participate, even after a restart. If all partitions can continue without it, it discards its directory,
///    unless that holds a conflicting history. Otherwise it waits and reports what the operator can do.
/// </code>
/// </summary>
internal sealed class StaleDirectoryDetector(
    PeerDirectories peerDirectories,
    MemberStore store,
    IRandomSource source,
    PeerFacts facts,
    IEventLog eventLog,
    ulong ownNonce
)
{
    /// <summary>How long a starting member waits for unreachable peers.</summary>
    private const long StartTimeoutMicros = 300_000;

    /// <summary>The interval at which a growing journal position is announced.</summary>
    private const long AnnounceIntervalMicros = 1_000_000;

    /// <summary>How long a stale member waits before discarding its directory, so that it learns whether others are stale too.</summary>
    private const long ConfirmMicros = 1_000_000;

    /// <summary>How long a stale member waits for a quorum before it logs advice.</summary>
    private const long AdviceDelayMicros = 5_000_000;

    private readonly ReplicaId _self = store.Identity.Self;
    private readonly Peer[] _peers = WithSavedWitnesses(store.History.Witnesses);
    private long _began = Instant.Never;
    private long _nextAnnounce;
    private long _olderSince = Instant.Never;
    private long _now;
    private ulong _announced = store.Written;
    private byte _forgottenStartWitness;
    private bool _changed;
    private bool _staleLogged;
    private bool _discards;
    private bool _hasObjection = store.History.Witnesses.Length > 0;

    private enum AckState : byte
    {
        None,
        Known,
        Older,
    }

    private struct Peer
    {
        /// <summary>The peer's assessment of this member's directory.</summary>
        public AckState OfThis;

        /// <summary>Whether the peer has presented a receipt that this member's directory contradicts.</summary>
        public bool HasProof;
    }

    /// <summary>
    /// Gets a value indicating whether the directory id is part of the member's identity, so that it cannot rejoin with a new one
    /// automatically.
    /// </summary>
    public bool KnownByDirectory { get; init; }

    /// <summary>Gets a value indicating whether the member belongs to a register group.</summary>
    public bool HoldsRegisters { get; init; }

    /// <summary>Gets why a stale directory is kept and what to do, or <see langword="null"/>.</summary>
    public string? Advice { get; private set; }

    /// <summary>Gets the members that the settings list. An outdated configuration may lack some of them.</summary>
    public ReplicaId[] Listed { get; init; } = [];

    /// <summary>Gets a value indicating whether enough peers have checked the directory for the core to start.</summary>
    public bool MayBegin { get; private set; }

    /// <summary>Gets a value indicating whether enough peers have seen a newer state of this member's directory.</summary>
    public bool IsStale => _olderSince != Instant.Never;

    public long NextWake =>
        _changed ? 0
        : _olderSince != Instant.Never ? _now + AnnounceIntervalMicros / 4
        : !MayBegin ? (_began == Instant.Never ? 0 : _began + StartTimeoutMicros)
        : store.Written != _announced ? _nextAnnounce
        : Instant.Never;

    /// <summary>Determines whether a member has checked this start, and knows no newer state of the directory.</summary>
    public bool IsAcceptedBy(ReplicaId id) => id == _self || _peers[id.Value].OfThis == AckState.Known;

    /// <summary>Determines whether a peer has seen a newer state of this member's directory.</summary>
    public bool IsRejectedBy(ReplicaId peer) => _peers[peer.Value].OfThis == AckState.Older;

    public bool IsAcceptedByQuorum(ClusterConfiguration configuration) => HoldsQuorum(configuration, new Accepting(this));

    /// <summary>Creates this process's receipt for a durable batch.</summary>
    public ProgressReceipt ReceiptFor(ulong written) => ProgressReceipt.Create(store.Identity.Key, store.Identity.Run, ownNonce, written);

    /// <summary>Skips the check, because a member that was bootstrapped in this run has no history.</summary>
    public void BeginAtOnce() => MayBegin = true;

    /// <summary>Records what this start found, because each start adds batches and so hides what a copy has lacked.</summary>
    public void RecordStart()
    {
        if (!store.Identity.Seen.IsEmpty)
            store.History.AddStart(new StartPosition(store.Identity.Run, store.WrittenAtStart, store.Mapped?.WrittenAtStart ?? 0));
    }

    /// <summary>Gets the facts that this member announces about its directory.</summary>
    public DirectoryFact Own => new(store.Identity.Run, store.WrittenAtStart, store.Written, MayBegin, IsStale);

    /// <summary>Gets the starts before this one, or none if the peer has already accepted this start.</summary>
    public ReadOnlySpan<DirectoryStart> EarlierStartsFor(ReplicaId peer) =>
        _peers[peer.Value].OfThis == AckState.Known || store.Identity.LatestStarts.Length == 0
            ? []
            : store.Identity.LatestStarts.AsSpan(..^1);

    /// <summary>Gets the positions of the latest starts, or none if the peer has already accepted this start.</summary>
    public ReadOnlySpan<StartPosition> StartPositionsFor(ReplicaId peer)
    {
        var positions = _peers[peer.Value].OfThis == AckState.Known ? [] : store.History.Starts;
        Mutants.Swap(Mutant.OnlyLastStartCompared, ref positions, []);
        return positions;
    }

    /// <summary>Processes a peer's facts and its acknowledgment of this member.</summary>
    public void OnFacts(in Sender from)
    {
        if (facts.Of(from.Id) is not { Directory.Run: not 0 } fact)
            return; // release 0.1.0 sends no directory facts
        if (store.Identity.Seen.Of(from.Id) is { } known && known.Directory != from.Directory)
            _peers[from.Id.Value].OfThis = AckState.None; // its earlier directory has answered
        peerDirectories.Check(from, fact);
        if (fact.Ack.ProcessNonce != ownNonce || fact.Ack.Run != store.Identity.Run)
            return; // absent, or meant for an earlier process

        // An objection stands although the copy has since written enough batches to pass the peer's check.
        ref var ofThis = ref _peers[from.Id.Value].OfThis;
        bool hasObjected = ofThis == AckState.Older && store.History.Witnesses.AsSpan().Contains(from.Id.Value);
        ofThis = fact.Ack.IsOlder || hasObjected ? AckState.Older : AckState.Known;
        _hasObjection |= ofThis == AckState.Older;
        _peers[from.Id.Value].HasProof = fact.Receipt is { } receipt && Contradicts(receipt);
    }

    /// <summary>Records that a log contains requests from a start that this directory does not remember.</summary>
    /// <param name="witness">A member that has that log.</param>
    public void OnForgottenStart(ReplicaId witness)
    {
        _forgottenStartWitness = witness.Value;
        _hasObjection = true;
    }

    /// <summary>
    /// Announces changes, and starts the core once the directory is known to be current. If it is stale and the others do not need it,
    /// discards it and returns the error that stops the member.
    /// </summary>
    /// <param name="reported">A newer configuration that a peer has reported, because that of a stale directory may be outdated.</param>
    /// <param name="hasConflict">Whether the directory holds a conflicting history, and must therefore be kept.</param>
    public ForcedStop? Poll(
        Instant now,
        ReplicaHost host,
        ClusterConfiguration configuration,
        ClusterConfiguration? reported,
        bool hasConflict
    )
    {
        _now = now.Micros;
        if (_began == Instant.Never)
            _began = now.Micros;
        peerDirectories.Know(configuration);
        bool begun = MayBegin;
        bool older = IsStale;
        Mutants.Swap(Mutant.ConflictingCopyDiscarded, ref hasConflict, false);
        Mutants.Swap(Mutant.OutdatedVotersJudgeCopy, ref reported, null);
        if (CheckSelf(now, configuration, reported, hasConflict) && !MayBegin)
            MayBegin = HasAsked(now, configuration);
        _changed |= begun != MayBegin || older != IsStale;
        Announce(now);
        peerDirectories.Poll(now, configuration);
        if (_discards)
            return DiscardDirectory();
        if (host.Held && MayBegin)
            host.Release(now);
        return null;
    }

    /// <summary>A stale member repeats its facts, so that its peers report whether they still need it.</summary>
    private void Announce(Instant now)
    {
        if (!_changed && !((IsStale || store.Written != _announced) && now.Micros >= _nextAnnounce))
            return;
        _changed = false;
        _announced = store.Written;
        _nextAnnounce = now.Micros + AnnounceIntervalMicros;
        facts.Announce();
    }

    /// <summary>
    /// Discards the directory, so that the member rejoins empty (storage.md §6.3). In a keyed group, operators must replace the member
    /// instead.
    /// </summary>
    private ForcedStop? DiscardDirectory()
    {
        if (!KnownByDirectory && !store.IdentityWriter.TryAbandonDirectory(source))
            return null; // retried in the next turn
        string line = OlderCopyText.Discarded(store.DataDirectory, KnownByDirectory);
        eventLog.Log(LogEvent.OlderCopy, Severity.Error, line);
        return new ForcedStop(KnownByDirectory ? StopReason.OlderCopyWithKey : StopReason.OlderCopy, line);
    }

    private static Peer[] WithSavedWitnesses(byte[] witnesses)
    {
        var peers = new Peer[256];
        Mutants.Swap(Mutant.OlderCopyForgottenAtRestart, ref witnesses, []);
        foreach (byte id in witnesses)
            peers[id].OfThis = AckState.Older;
        return peers;
    }

    /// <summary>Determines whether an earlier process of this member has issued a receipt for a state that the directory lacks.</summary>
    private bool Contradicts(ProgressReceipt receipt)
    {
        bool isAuthentic = receipt.IsAuthentic(store.Identity.Key);
        Mutants.Swap(Mutant.ReceiptUnchecked, ref isAuthentic, true);
        Mutants.Swap(Mutant.ReceiptIgnored, ref isAuthentic, false);
        var own = new PeerFact(ownNonce, "", 0, Directory: Own)
        {
            EarlierStarts = [.. store.Identity.LatestStarts.SkipLast(1)],
            StartPositions = store.History.Starts,
        };
        var issued = new SeenDirectory(_self, store.Identity.Directory, receipt.Run, receipt.ProcessNonce, receipt.Written);
        return isAuthentic
            && (receipt.Run, receipt.ProcessNonce) != (Own.Run, ownNonce)
            && PeerDirectories.IsBehind(own, issued, knownMapped: 0);
    }

    /// <summary>Returns false while this member's directory is stale.</summary>
    private bool CheckSelf(Instant now, ClusterConfiguration configuration, ClusterConfiguration? reported, bool hasConflict)
    {
        byte[] witnesses = _hasObjection ? Witnesses(configuration, reported) : [];
        bool isStale = witnesses.Length > 0 && (witnesses.Length >= QuorumSystem.Witnesses(configuration) || witnesses.Any(IsProven));
        store.History.SetWitnesses(isStale ? witnesses : []);
        if (!isStale)
        {
            _olderSince = Instant.Never;
            Advice = null;
            return true;
        }
        if (_olderSince == Instant.Never)
            _olderSince = now.Micros;
        if (!_staleLogged)
            eventLog.Log(LogEvent.OlderCopy, Severity.Error, OlderCopyText.Found(store.DataDirectory, witnesses[0]));
        _staleLogged = true;
        if (hasConflict || now.Micros - _olderSince < ConfirmMicros)
            return false;
        var members = reported ?? configuration;
        _discards = Membership.HasQuorum(members, new Counted(voter => IsIntact(voter) && NeedOf(voter.Id) == ""));
        if (!_discards && now.Micros - _olderSince >= AdviceDelayMicros)
            Advise(members, witnesses[0]);
        return false;
    }

    private void Advise(ClusterConfiguration configuration, byte witness)
    {
        string lastResort =
            HoldsRegisters ? OlderCopyText.FollowStatus
            : KnownByDirectory ? OlderCopyText.RestoreWithNewKeys
            : OlderCopyText.Recover(witness);
        string? need = Membership.HasQuorum(configuration, new Counted(IsIntact))
            ? configuration.Members.Where(IsIntact).Select(m => NeedOf(m.Id)).FirstOrDefault(static text => text?.Length > 0)
            : null;
        string advice = need is null
            ? OlderCopyText.Kept(store.DataDirectory, lastResort)
            : OlderCopyText.Needed(store.DataDirectory, need);
        if (advice != Advice)
            eventLog.Log(LogEvent.OlderCopy, Severity.Error, advice);
        Advice = advice;
    }

    /// <summary>Determines whether a peer is linked, participating, and neither stale nor emptied.</summary>
    private bool IsIntact(ConfiguredMember voter) =>
        voter.Id != _self
        && !peerDirectories.HasFoundOlder(voter.Id)
        && facts.IsLinked(voter.Id)
        && store.Identity.Seen.Of(voter.Id)?.Directory == voter.Directory
        && facts.Of(voter.Id) is { Directory: { Begun: true, IsOlder: false } };

    /// <summary>Gets a peer's <see cref="PeerFact.Need"/>. Earlier releases report none.</summary>
    private string? NeedOf(ReplicaId peer)
    {
        string? need = facts.Has(peer, MemberFeatures.Of(Since.NeededCopies)) ? facts.Of(peer)!.Value.Need : "";
        Mutants.Swap(Mutant.NeededCopyDiscarded, ref need, "");
        Mutants.Swap(Mutant.ConflictingCopyDiscarded, ref need, ""); // peers that a conflict has stopped also report a need
        return need;
    }

    /// <summary>Determines whether an objection needs no second witness. A saved one was sufficient when it was saved.</summary>
    private bool IsProven(byte witness) =>
        witness == _forgottenStartWitness || _peers[witness].HasProof || store.History.Witnesses.AsSpan().Contains(witness);

    /// <summary>
    /// Lists the peers that have seen a newer directory of this member. A peer that is itself stale does not count, because all members
    /// may have been restored together.
    /// </summary>
    private byte[] Witnesses(ClusterConfiguration configuration, ClusterConfiguration? reported)
    {
        byte[] found = _forgottenStartWitness == 0 ? [] : [_forgottenStartWitness]; // this member has seen the proof itself
        bool trustsLearners = configuration.Rule.Kind != QuorumKind.Byzantine; // there, only the number of faulty voters is bounded
        Mutants.Swap(Mutant.LearnerIsNoWitness, ref trustsLearners, false);
        for (byte id = 1; id < 255; id++)
        {
            var peer = new ReplicaId(id);
            if (id == _forgottenStartWitness || !IsRejectedBy(peer) || peerDirectories.HasFoundOlder(peer))
                continue;
            if (trustsLearners ? MayBeMember(peer, configuration, reported) : configuration.Find(peer) is { Voter: true })
                found = [.. found, id];
        }
        return found;
    }

    /// <summary>
    /// Excludes removed members, which would object when all others are restored together. Register groups report no configurations, so
    /// the settings decide there.
    /// </summary>
    private bool MayBeMember(ReplicaId peer, ClusterConfiguration configuration, ClusterConfiguration? reported) =>
        (configuration.Find(peer) ?? reported?.Find(peer)) is not null
        || store.History.Witnesses.AsSpan().Contains(peer.Value)
        || (HoldsRegisters && Array.IndexOf(Listed, peer) >= 0);

    /// <summary>
    /// Determines whether the start check is complete: this member has no vote, every quorum with it includes a peer that has answered, or
    /// the timeout has expired. A member that is a quorum by itself asks all members, because they may have become voters since.
    /// </summary>
    private bool HasAsked(Instant now, ClusterConfiguration configuration)
    {
        bool mustAsk = peerDirectories.Votes && now.Micros - _began < StartTimeoutMicros;
        Mutants.Swap(Mutant.BeganUnasked, ref mustAsk, false);
        if (!mustAsk)
            return true;

        // A quorum of the root misses the learners. With more than three voters, it can miss all other replicas of a partition.
        bool asksAll =
            configuration.Members.Length > configuration.VoterCount || (peerDirectories.HoldsPartitions && configuration.VoterCount > 3);
        asksAll |= configuration.Rule.Kind == QuorumKind.Byzantine; // the peer that answers may be faulty
        Mutants.Swap(Mutant.OnlyRootQuorumAsked, ref asksAll, false);
        bool isAlone = QuorumSystem.Reached(configuration, QuorumPhase.Election, new OnlyThis(this)) >= 1;
#if MUTANTS
        if (isAlone && Mutants.On(Mutant.SoleVoterBeginsUnasked))
            return true;
#endif
        if (asksAll || isAlone)
            return Array.TrueForAll(configuration.Members, m => HasAnswered(m.Id)) && (!isAlone || Array.TrueForAll(Listed, HasAnswered));
        return !HoldsQuorum(configuration, new NotAsked(this));
    }

    private bool HasAnswered(ReplicaId id) => id == _self || _peers[id.Value].OfThis != AckState.None;

    private static bool HoldsQuorum<T>(ClusterConfiguration configuration, in T some)
        where T : struct, IVoterValues =>
        QuorumSystem.Reached(configuration, QuorumPhase.Election, some) >= 1
        || QuorumSystem.Reached(configuration, QuorumPhase.Write, some) >= 1;

    private readonly struct OnlyThis(StaleDirectoryDetector watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == watch._self ? 1 : 0;
    }

    private readonly struct Accepting(StaleDirectoryDetector watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => watch.IsAcceptedBy(voter.Id) ? 1 : 0;
    }

    private readonly struct NotAsked(StaleDirectoryDetector watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            voter.Id == watch._self || watch._peers[voter.Id.Value].OfThis == AckState.None ? 1 : 0;
    }

    private readonly struct Counted(Func<ConfiguredMember, bool> counts) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => counts(voter) ? 1 : 0;
    }
}
