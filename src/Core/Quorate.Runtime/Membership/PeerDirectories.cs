using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Records how far the peers' data directories have progressed, and recognizes older copies of them (storage.md §6.5).
/// <see cref="StaleDirectoryDetector"/> acts on what the peers find about this member.
/// </summary>
/// <remarks>Register groups have no <paramref name="sessions"/>.</remarks>
internal sealed class PeerDirectories(SessionHost? sessions, MemberStore store, PeerFacts facts, IEventLog eventLog)
{
    /// <summary>The longest time for which a peer's journal position stays unsaved.</summary>
    private const long SaveMicros = 10_000_000;

    private readonly ReplicaId _self = store.Identity.Self;
    private readonly Peer[] _peers = new Peer[256];
    private long _saveAt = Instant.Never;
    private bool _hasProgress;
    private bool _votesInRoot;
    private bool _hasJoined;

    private struct Peer
    {
        /// <summary>Whether the peer's directory is known to be stale.</summary>
        public bool IsOlder;

        /// <summary>The peer's process nonce at the last check.</summary>
        public ulong ProcessNonce;

        /// <summary>The version that must be durable before the peer is acknowledged, or 0 after the acknowledgment.</summary>
        public long Owed;

        /// <summary>The newest batches that the last accepted process has reported as durable, in its two journals.</summary>
        public (ulong Written, ulong Mapped) Progress;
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
    public bool Votes => _votesInRoot || HoldsPartitions;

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
    public bool IsOlder(ReplicaId peer) => Objects && HasFoundOlder(peer);

    /// <summary>Determines whether the last check found a peer's directory stale, even if this member has since been removed.</summary>
    public bool HasFoundOlder(ReplicaId peer) => _peers[peer.Value].IsOlder;

    /// <summary>Determines whether this member has accepted a later start of a peer's directory.</summary>
    public bool IsOutdated(ReplicaId peer, ulong directory, ulong run) =>
        Objects && store.Identity.Seen.Of(peer) is { } known && known.Directory == directory && known.Run > run;

    /// <summary>Gets the newest batch that a peer's process has reported as durable, or 0 if another process has been accepted.</summary>
    public ulong WrittenBy(ReplicaId peer, ulong processNonce) =>
        store.Identity.Seen.Of(peer) is { } known && known.Incarnation == processNonce
            ? Math.Max(known.Written, _peers[peer.Value].Progress.Written)
            : 0;

    /// <summary>Gets the receipt that supports this member's objection to a peer, if there is one.</summary>
    public ProgressReceipt? ProofFor(ReplicaId peer) =>
        IsOlder(peer) && store.History.Receipts.TryGetValue(peer.Value, out var receipt) ? receipt : null;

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

    /// <summary>
    /// Persists positions when they are due, and sends the acknowledgments whose facts have become durable. It needs no timer, because a
    /// member with peers wakes several times per second.
    /// </summary>
    public void Poll(Instant now, ClusterConfiguration configuration)
    {
        Mutants.Swap(Mutant.IdlePeerProgressUnsaved, ref _hasProgress, false);
        if (_hasProgress)
            _saveAt = Math.Min(_saveAt, now.Micros + SaveMicros);
        if (now.Micros >= _saveAt)
            SaveProgress();
        foreach (var m in configuration.Members)
        {
            long owed = _peers[m.Id.Value].Owed;
            if (owed != 0 && store.Identity.Seen.Saved >= owed)
                facts.Announce(m.Id);
        }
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
        _hasProgress = true;
        if (receipt is not null)
            store.History.Receipts[from.Value] = receipt.Value;
        return true;
    }

    /// <summary>Persists the last position that a peer has reported, because its process may have ended.</summary>
    public void SaveProgress(ReplicaId peer)
    {
        ulong written = _peers[peer.Value].Progress.Written;
        if (store.Identity.Seen.Of(peer) is { } known && written > known.Written)
            store.Identity.Seen.Set(known with { Written = written });
    }

    /// <summary>Persists the positions of all peers, and their receipts.</summary>
    public void SaveProgress()
    {
        if (_hasProgress && store.History.Receipts.Count > 0)
            store.History.SaveAndSync();
        (_hasProgress, _saveAt) = (false, Instant.Never);
        for (byte id = 1; id < 255; id++)
            SaveProgress(new ReplicaId(id));
    }

    /// <summary>Checks the start that a peer has announced, and records it unless it is stale.</summary>
    public void Check(in Sender from, in PeerFact announced)
    {
        ref var p = ref _peers[from.Id.Value];
        if (announced.ProcessNonce != p.ProcessNonce)
            SaveProgress(from.Id);
        bool isOlder = IsStale(from, announced);
        bool isNew = isOlder != p.IsOlder || announced.ProcessNonce != p.ProcessNonce;
        if (isOlder != p.IsOlder)
            eventLog.Log(LogEvent.OlderCopy, isOlder ? Severity.Error : Severity.Info, OlderCopyText.OfPeer(from.Id, isOlder));
        p.IsOlder = isOlder;
        p.ProcessNonce = announced.ProcessNonce;
        if (!isOlder)
            Record(from, announced);
        else if (isNew)
            facts.Announce(from.Id); // only once, or two stale members would answer each other forever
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

    private static bool IsSameProcess(in PeerFact announced, in SeenDirectory known) =>
        known.Run == announced.Directory.Run && known.Incarnation == announced.ProcessNonce;

    private bool IsStale(in Sender from, in PeerFact announced)
    {
        var latest = store.Identity.Seen.Of(from.Id);
        bool isLatest = latest?.Directory == from.Directory;
        var known = isLatest ? latest : store.History.Replaced.Find(from.Id, from.Directory);
        Mutants.Swap(Mutant.ReplacedDirectoryForgotten, ref known, isLatest ? latest : null);
        ulong knownMapped = isLatest ? _peers[from.Id.Value].Progress.Mapped : 0;
        bool isBehind = known is { } seen && !IsSameProcess(announced, seen) && IsBehind(announced, seen, knownMapped);
        var applied = sessions?.Table.PositionOf(from.Id.Value) ?? default; // covers starts that happened while this member was down
        isBehind |= applied.Directory == from.Directory && DirectoryIds.IsForgotten(applied.Run, announced.Directory.Run);
        bool isStale = Objects && isBehind;
        Mutants.Swap(Mutant.OlderCopyBelieved, ref isStale, false);
        Mutants.Swap(Mutant.CopiesKnownByRunsAlone, ref isStale, isLatest && announced.Directory.Run < latest!.Value.Run);
        return isStale;
    }

    private void Record(in Sender from, in PeerFact announced)
    {
        ref var p = ref _peers[from.Id.Value];
        var fact = announced.Directory;
        var known = store.Identity.Seen.Of(from.Id);
        bool isSameProcess = known?.Directory == from.Directory && IsSameProcess(announced, known.Value);
        if (announced.IsDuplicate && !isSameProcess)
            return; // its start would make the member's own process look outdated
        if (known is { } former && former.Directory != from.Directory && !store.Journal.IsInMemory)
            store.History.AddReplaced(former);
        if (isSameProcess)
        {
            _hasProgress |= fact.Written > p.Progress.Written;
            p.Progress.Written = Math.Max(p.Progress.Written, fact.Written);
            return;
        }
        store.Identity.Seen.Set(new SeenDirectory(from.Id, from.Directory, fact.Run, announced.ProcessNonce, fact.Written));
        p.Owed = store.Identity.Seen.Version;
        p.Progress = default;
    }
}
