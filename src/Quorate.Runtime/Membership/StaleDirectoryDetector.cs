using Quorate.Protocols.Quorums;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Detects a stale data directory: a restored backup of one member, a rolled-back disk, or a disk that lost synced writes (storage.md
/// §6.5). Such a member has lost promises that others rely on. docs/backup.md lists the cases in which a copy goes undetected.
/// <code>
/// 1. Each member announces its directory's run number, its process nonce, its earlier starts, and its journal position at startup and now.
///    <see cref="JournalProgress"/> also reports the position before each acknowledgment.
/// 2. Peers persist and acknowledge this. A peer that has seen a later state reports the directory as stale and ignores the member.
/// 3. A starting member does not participate until every quorum that includes it has a peer that acknowledged it, or until the start
///    timeout expires.
/// 4. A stale member does not participate, even after a restart. If the others form a quorum, it discards its directory, unless that holds
///    a conflicting history. Otherwise it waits and logs what the operator can do.
/// </code>
/// </summary>
/// <remarks>Register groups have no <paramref name="sessions"/>.</remarks>
internal sealed class StaleDirectoryDetector(
    SessionHost? sessions,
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

    /// <summary>The interval at which a peer's journal position is persisted.</summary>
    private const long SaveMicros = 10_000_000;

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
    private bool _changed;
    private bool _staleLogged;
    private bool _adviceLogged;
    private bool _discards;
    private bool _votesInRoot;
    private bool _hasJoined;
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

        /// <summary>Whether the peer's directory is known to be stale.</summary>
        public bool IsOlder;

        /// <summary>The peer's process nonce at the last check.</summary>
        public ulong ProcessNonce;

        /// <summary>The version that must be durable before the peer is acknowledged, or 0 after the acknowledgment.</summary>
        public long Owed;

        /// <summary>The time at which the peer's position was last persisted.</summary>
        public long SavedAt;

        /// <summary>The newest batches that the last accepted process has reported as durable, in its two journals.</summary>
        public (ulong Written, ulong Mapped) Progress;

        /// <summary>The position that <see cref="SaveProgress(ReplicaId)"/> last persisted for that process.</summary>
        public ulong SavedWritten;
    }

    /// <summary>
    /// Gets a value indicating whether the directory id is part of the member's identity, so that it cannot rejoin with a new one
    /// automatically.
    /// </summary>
    public bool KnownByDirectory { get; init; }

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

    /// <summary>Gets a value indicating whether a linked peer's directory is stale.</summary>
    public bool IgnoresAny
    {
        get
        {
            for (byte id = 1; id < 255; id++)
                if (_peers[id].IsOlder && facts.IsLinked(new ReplicaId(id)))
                    return true;
            return false;
        }
    }

    /// <summary>Determines whether a peer's directory is stale, in which case its messages are ignored.</summary>
    public bool IsOlder(ReplicaId peer) => Objects && _peers[peer.Value].IsOlder;

    /// <summary>Determines whether this member has accepted a later start of a peer's directory.</summary>
    public bool IsOutdated(ReplicaId peer, ulong directory, ulong run) =>
        Objects && store.Identity.Seen.Of(peer) is { } known && known.Directory == directory && known.Run > run;

    /// <summary>Determines whether a member has checked this start, and knows no newer state of the directory.</summary>
    public bool IsAcceptedBy(ReplicaId id) => id == _self || _peers[id.Value].OfThis == AckState.Known;

    /// <summary>Determines whether a peer has seen a newer state of this member's directory.</summary>
    public bool IsRejectedBy(ReplicaId peer) => _peers[peer.Value].OfThis == AckState.Older;

    /// <summary>Gets the newest batch that a peer's process has reported as durable, or 0 if another process has been accepted.</summary>
    public ulong WrittenBy(ReplicaId peer, ulong processNonce) =>
        store.Identity.Seen.Of(peer) is { } known && known.Incarnation == processNonce
            ? Math.Max(known.Written, _peers[peer.Value].Progress.Written)
            : 0;

    public bool IsAcceptedByQuorum(ClusterConfiguration configuration) => HoldsQuorum(configuration, new Accepting(this));

    /// <summary>Creates this process's receipt for a durable batch.</summary>
    public ProgressReceipt ReceiptFor(ulong written) => ProgressReceipt.Create(store.Identity.Key, store.Identity.Run, ownNonce, written);

    /// <summary>Gets the receipt that supports this member's objection to a peer, if there is one.</summary>
    public ProgressReceipt? ProofFor(ReplicaId peer) =>
        IsOlder(peer) && store.History.Receipts.TryGetValue(peer.Value, out var receipt) ? receipt : null;

    /// <summary>Skips the check, because a member that was bootstrapped in this run has no history.</summary>
    public void BeginAtOnce() => MayBegin = true;

    /// <summary>Records what this start found, because each start adds batches and so hides what a copy has lacked.</summary>
    public void RecordStart()
    {
        if (!store.Identity.Seen.IsEmpty)
            store.History.AddStart(new StartPosition(store.Identity.Run, store.WrittenAtStart, store.Mapped?.WrittenAtStart ?? 0));
    }

    /// <summary>Records this member's role in the root.</summary>
    public void Know(ClusterConfiguration configuration)
    {
        _votesInRoot = configuration.IsVoter(_self, store.Identity.Directory);
        _hasJoined = configuration.Names(_self, store.Identity.Directory);
    }

    /// <summary>Gets or sets a value indicating whether this member has held a replica of a group's partition since it started.</summary>
    public bool HoldsPartitions { get; set; }

    /// <summary>Gets a value indicating whether this member may vote in any partition.</summary>
    private bool Votes => _votesInRoot || HoldsPartitions;

    /// <summary>Gets a value indicating whether this member rejects stale peers. An empty member would have no source for its data.</summary>
    private bool Objects
    {
        get
        {
            bool objects = Votes || _hasJoined;
            Mutants.Swap(Mutant.LearnerTrustsOlderCopy, ref objects, _votesInRoot);
            return objects;
        }
    }

    private PeerFacts Facts => facts;

    private ulong? DirectoryOf(ReplicaId peer) => store.Identity.Seen.Of(peer)?.Directory;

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

    /// <summary>Gets the acknowledgment for a peer. It is empty until the peer's facts are durable.</summary>
    public DirectoryAck AckFor(ReplicaId peer)
    {
        ref var p = ref _peers[peer.Value];
        if (facts.Of(peer) is not { Directory.Run: not 0 } theirs || (!p.IsOlder && store.Identity.Seen.Saved < p.Owed))
            return default;
        p.Owed = 0;
        if (!p.IsOlder && theirs.IsDuplicate && store.Identity.Seen.Of(peer)?.Incarnation != theirs.ProcessNonce)
            return default; // its start is not recorded
        return new DirectoryAck(theirs.Directory.Run, theirs.ProcessNonce, IsOlder(peer));
    }

    /// <summary>Processes a peer's facts and its acknowledgment of this member.</summary>
    public void OnFacts(in Sender from, Instant now)
    {
        if (facts.Of(from.Id) is not { Directory.Run: not 0 } fact)
            return; // release 0.1.0 sends no directory facts
        CheckPeer(from, fact, now);
        if (fact.Ack.ProcessNonce != ownNonce || fact.Ack.Run != store.Identity.Run)
            return; // absent, or meant for an earlier process

        // An objection stands although the copy has since written enough batches to pass the peer's check.
        ref var ofThis = ref _peers[from.Id.Value].OfThis;
        bool hasObjected = ofThis == AckState.Older && store.History.Witnesses.AsSpan().Contains(from.Id.Value);
        ofThis = fact.Ack.IsOlder || hasObjected ? AckState.Older : AckState.Known;
        _hasObjection |= ofThis == AckState.Older;
        _peers[from.Id.Value].HasProof = fact.Receipt is { } receipt && Contradicts(receipt);
    }

    /// <summary>Handles a frame of <see cref="JournalProgress"/>. Returns false if it is malformed.</summary>
    public bool OnProgress(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        var progress = (r.UInt64(), r.UInt64());
        ProgressReceipt? receipt = r.AtEnd ? null : ProgressReceipt.Read(ref r);
        if (!r.Ok || _peers[from.Value].IsOlder)
            return r.Ok;
        _peers[from.Value].Progress = progress;
        if (receipt is not null)
            store.History.Receipts[from.Value] = receipt.Value;
        return true;
    }

    /// <summary>Persists the last position that a peer has reported, because its process may have ended.</summary>
    public void SaveProgress(ReplicaId peer)
    {
        ref var p = ref _peers[peer.Value];
        if (p.Progress.Written > p.SavedWritten && store.Identity.Seen.Of(peer) is { } known)
        {
            p.SavedWritten = Math.Max(known.Written, p.Progress.Written);
            store.Identity.Seen.Set(known with { Written = p.SavedWritten }, save: true);
        }
    }

    /// <summary>Persists the positions of all peers, because this member stops.</summary>
    public void SaveProgress()
    {
        for (byte id = 1; id < 255; id++)
            SaveProgress(new ReplicaId(id));
    }

    /// <summary>
    /// Announces changes, and starts the core once the directory is known to be current. If it is stale and the others form a quorum,
    /// discards it and returns the error that stops the member.
    /// </summary>
    /// <param name="reported">A newer configuration that a peer has reported, because that of a stale directory may be outdated.</param>
    /// <param name="keepMicros">How long a stale directory must be kept, because it may hold a conflicting history.</param>
    public DiskException? Poll(
        Instant now,
        ReplicaHost host,
        ClusterConfiguration configuration,
        ClusterConfiguration? reported,
        long keepMicros
    )
    {
        _now = now.Micros;
        if (_began == Instant.Never)
            _began = now.Micros;
        Know(configuration);
        bool begun = MayBegin;
        bool older = IsStale;
        Mutants.Swap(Mutant.ConflictingCopyDiscarded, ref keepMicros, 0);
        Mutants.Swap(Mutant.OutdatedVotersJudgeCopy, ref reported, null);
        if (CheckSelf(now, configuration, reported, keepMicros) && !MayBegin)
            MayBegin = HasAsked(now, configuration);
        _changed |= begun != MayBegin || older != IsStale;
        Announce(now, configuration);
        if (_discards)
            return DiscardDirectory();
        if (host.Held && MayBegin)
            host.Release(now);
        return null;
    }

    private void Announce(Instant now, ClusterConfiguration configuration)
    {
        if (store.Written != _announced && now.Micros >= _nextAnnounce)
            _changed = true;
        if (_changed)
        {
            _changed = false;
            _announced = store.Written;
            _nextAnnounce = now.Micros + AnnounceIntervalMicros;
            facts.Announce();
        }
        foreach (var m in configuration.Members)
        {
            var owed = _peers[m.Id.Value].Owed;
            if (owed != 0 && store.Identity.Seen.Saved >= owed)
                facts.Announce(m.Id);
        }
    }

    /// <summary>
    /// Discards the directory, so that the member rejoins empty (storage.md §6.3). In a keyed group, operators must replace the member
    /// instead.
    /// </summary>
    private DiskException? DiscardDirectory()
    {
        if (!KnownByDirectory && !store.IdentityWriter.TryAbandonDirectory(source))
            return null; // retried in the next turn
        string line = OlderCopyText.Discarded(store.DataDirectory, KnownByDirectory);
        eventLog.Log(LogEvent.OlderCopy, 3, line);
        return new DiskException(KnownByDirectory ? DiskFailure.Broken : DiskFailure.OlderCopy, line);
    }

    private static Peer[] WithSavedWitnesses(byte[] witnesses)
    {
        var peers = new Peer[256];
        Mutants.Swap(Mutant.OlderCopyForgottenAtRestart, ref witnesses, []);
        foreach (byte id in witnesses)
            peers[id].OfThis = AckState.Older;
        return peers;
    }

    private void CheckPeer(in Sender from, in PeerFact announced, Instant now)
    {
        ref var p = ref _peers[from.Id.Value];
        var (fact, nonce) = (announced.Directory, announced.ProcessNonce);
        if (nonce != p.ProcessNonce)
            SaveProgress(from.Id);
        var known = store.Identity.Seen.Of(from.Id);
        bool same = known is { } k && k.Directory == from.Directory;
        if (known is not null && !same)
            p.OfThis = AckState.None; // its earlier directory has answered
        bool sameProcess = same && known!.Value.Run == fact.Run && known.Value.Incarnation == nonce;
        var applied = sessions?.Table.PositionOf(from.Id.Value) ?? default; // covers starts that happened while this member was down
        bool older =
            Objects
            && (
                (applied.Directory == from.Directory && applied.Run > fact.Run)
                || (same && !sameProcess && IsBehind(announced, known!.Value, p.Progress.Mapped))
            );
        Mutants.Swap(Mutant.OlderCopyBelieved, ref older, false);
        Mutants.Swap(Mutant.CopiesKnownByRunsAlone, ref older, same && fact.Run < known!.Value.Run);
        bool isNew = older != p.IsOlder || nonce != p.ProcessNonce;
        if (older != p.IsOlder)
            eventLog.Log(LogEvent.OlderCopy, older ? 3 : 1, OlderCopyText.OfPeer(from.Id, older));
        p.IsOlder = older;
        p.ProcessNonce = nonce;
        if (older)
        {
            if (isNew)
                facts.Announce(from.Id); // only once, or two stale members would answer each other forever
            return;
        }
        if (announced.IsDuplicate && !sameProcess)
            return; // its start would make the member's own process look outdated
        bool save = !sameProcess || (known!.Value.Written != fact.Written && now.Micros - p.SavedAt >= SaveMicros);
        if (save)
            p.SavedAt = now.Micros;
        store.Identity.Seen.Set(new SeenDirectory(from.Id, from.Directory, fact.Run, nonce, fact.Written), save);
        if (sameProcess)
            return;
        p.Owed = store.Identity.Seen.Version;
        p.Progress = default;
        p.SavedWritten = 0;
    }

    /// <summary>
    /// Determines whether a start is stale. A valid start follows the known one and has everything that was durable before. A copy can
    /// reach a higher run number through a reboot or repeated starts, so the number of starts and their processes are compared too.
    /// </summary>
    public static bool IsBehind(in PeerFact announced, in SeenDirectory known, ulong knownMapped)
    {
        var fact = announced.Directory;
        foreach (var start in announced.StartPositions)
        {
            bool keepsMapped = start.Run / DirectoryIds.OneLoss == known.Run / DirectoryIds.OneLoss;
            if (start.Run > known.Run && (start.Written < known.Written || (keepsMapped && start.Mapped < knownMapped)))
                return true;
        }
        var starts = known.Run % DirectoryIds.OneLoss;
        var process = known.Incarnation;
        return fact.Run <= known.Run
            || fact.Run % DirectoryIds.OneLoss <= starts
            || fact.WrittenAtStart < known.Written
            || Array.Exists(announced.EarlierStarts, start => start.Count == starts && start.ProcessNonce != process);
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
        return isAuthentic && (receipt.Run, receipt.ProcessNonce) != (Own.Run, ownNonce) && IsBehind(own, issued, knownMapped: 0);
    }

    /// <summary>Returns false while this member's directory is stale.</summary>
    private bool CheckSelf(Instant now, ClusterConfiguration configuration, ClusterConfiguration? reported, long keepMicros)
    {
        byte[] witnesses = _hasObjection ? Witnesses(configuration, reported) : [];
        bool isStale = witnesses.Length > 0 && (witnesses.Length >= QuorumSystem.Witnesses(configuration) || witnesses.Any(IsProven));
        store.History.SetWitnesses(isStale ? witnesses : []);
        if (!isStale)
        {
            _olderSince = Instant.Never;
            return true;
        }
        if (_olderSince == Instant.Never)
            _olderSince = now.Micros;
        if (!_staleLogged)
            eventLog.Log(LogEvent.OlderCopy, 3, OlderCopyText.Found(store.DataDirectory, witnesses[0]));
        _staleLogged = true;
        if (now.Micros - _olderSince < Math.Max(ConfirmMicros, keepMicros))
            return false;
        if (Membership.HasQuorum(reported ?? configuration, new IntactPeers(this)))
            _discards = true;
        else if (now.Micros - _olderSince >= AdviceDelayMicros && !_adviceLogged)
        {
            _adviceLogged = true;
            string lastResort =
                sessions is null ? OlderCopyText.FollowStatus
                : KnownByDirectory ? OlderCopyText.RestoreWithNewKeys
                : OlderCopyText.Recover(witnesses[0]);
            eventLog.Log(LogEvent.OlderCopy, 3, OlderCopyText.Kept(store.DataDirectory, lastResort));
        }
        return false;
    }

    /// <summary>Determines whether an objection needs no second witness. A saved one was sufficient when it was saved.</summary>
    private bool IsProven(byte witness) => _peers[witness].HasProof || store.History.Witnesses.AsSpan().Contains(witness);

    /// <summary>
    /// Lists the peers that have seen a newer directory of this member. A peer that is itself stale does not count, because all members
    /// may have been restored together.
    /// </summary>
    private byte[] Witnesses(ClusterConfiguration configuration, ClusterConfiguration? reported)
    {
        byte[] found = [];
        bool trustsLearners = configuration.Rule.Kind != QuorumKind.Byzantine; // there, only the number of faulty voters is bounded
        Mutants.Swap(Mutant.LearnerIsNoWitness, ref trustsLearners, false);
        for (byte id = 1; id < 255; id++)
        {
            if (_peers[id] is not { OfThis: AckState.Older, IsOlder: false })
                continue;
            var peer = new ReplicaId(id);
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
        || (sessions is null && Array.IndexOf(Listed, peer) >= 0);

    /// <summary>
    /// Determines whether the start check is complete: this member has no vote, every quorum with it includes a peer that has answered, or
    /// the timeout has expired. A member that is a quorum by itself asks all members, because they may have become voters since.
    /// </summary>
    private bool HasAsked(Instant now, ClusterConfiguration configuration)
    {
        bool mustAsk = Votes && now.Micros - _began < StartTimeoutMicros;
        Mutants.Swap(Mutant.BeganUnasked, ref mustAsk, false);
        if (!mustAsk)
            return true;

        // A quorum of the root misses the learners. With more than three voters, it can miss all other replicas of a partition.
        bool asksAll = configuration.Members.Length > configuration.VoterCount || (HoldsPartitions && configuration.VoterCount > 3);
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

    /// <summary>Selects the peers that are linked, participating, and neither stale nor emptied.</summary>
    private readonly struct IntactPeers(StaleDirectoryDetector watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            voter.Id != watch._self
            && !watch._peers[voter.Id.Value].IsOlder
            && watch.Facts.IsLinked(voter.Id)
            && watch.DirectoryOf(voter.Id) == voter.Directory
            && watch.Facts.Of(voter.Id) is { Directory: { Begun: true, IsOlder: false } }
                ? 1
                : 0;
    }
}
