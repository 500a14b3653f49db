using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.History;

/// <summary>Exchanges reports for one replica, and suspends it while its history may be wrong (history.md §3, §4).</summary>
internal sealed class HistoryVerifier(Member member, Partition partition)
{
    private const long ReportMicros = 1_000_000;

    private readonly ReplicaHost _host = partition.Host!;
    private readonly ReplicaHistory _own = partition.Host!.History;
    private readonly List<PeerHistory> _peers = [];
    private long _nextReport;
    private long _savedIndex;
    private bool _hasConflict;
    private bool _hasQuorum;
    private bool _isOlderCopy;
    private bool _mayRollBack;
    private bool _isShutOut;
    private ulong _acceptedLosses;

    public HistoryVerdict Verdict { get; private set; }

    public SuccessionCheck Succession { get; } =
        new(member.RootPartition, partition, member.Groups?.Catalog, member.Options.Protocol.Keyed);

    /// <summary>Gets a value indicating whether a conflict has stopped the replica.</summary>
    public bool IsStopped => Verdict is HistoryVerdict.Outvoted or HistoryVerdict.Undecided;

    /// <summary>Gets a value indicating whether something must be saved without delay.</summary>
    public bool HasUnsavedNews { get; private set; }

    /// <summary>Gets a value indicating whether the saved record is outdated. A replica without peers needs none.</summary>
    public bool IsUnsaved => (HasUnsavedNews || _savedIndex != _own.Known.Index) && (_peers.Count > 0 || _savedIndex > 0);

    /// <summary>Gets the linked peers that report that a conflict has stopped their replicas.</summary>
    public ReplicaId[] StoppedPeers =>
        [.. _peers.Where(p => p.Latest?.Has(ReportTraits.IsStopped) == true && member.Mesh.IsUp(p.Id)).Select(static p => p.Id).Order()];

    /// <summary>Gets the conflict for operators. It is valid unless the verdict is <see cref="HistoryVerdict.None"/>.</summary>
    public HistoryConflict Conflict =>
        new(
            partition.Number,
            Verdict,
            _peers.Select(static p => p.ConflictAt).Append(_own.RefusedAt).Where(static index => index > 0).Min(),
            [.. _peers.Where(static p => p.ConflictAt > 0).Select(static p => p.Id).Order()]
        );

    private ulong Directory => partition.Sessions.Directory;

    /// <summary>Gets whether this is the root of an emptied member. It learns the present members only from their reports.</summary>
    private bool MayLackMembers =>
        partition.Number == 0 && _host.Store.Journal.Partition(0).Map.Last == 0 && !Configuration.Names(member.Options.Self, Directory);

    private ClusterConfiguration Configuration =>
        _host.Begun && _host.Core.Configuration is { Members.Length: > 0 } latest ? latest : _host.Recorded!.Configuration;

    /// <summary>Determines whether a member's replica is known to be on the wrong side of a conflict, or on an undecided one.</summary>
    public bool IsExcluded(ReplicaId id) =>
        id == member.Options.Self ? IsStopped : Verdict is HistoryVerdict.Prevails or HistoryVerdict.Undecided && Find(id)?.ConflictAt > 0;

    /// <summary>Determines whether the frames and snapshots of a peer must be dropped.</summary>
    public bool Ignores(ReplicaId peer)
    {
        bool isOutdated = Succession.SupersededBy > 0 && Find(peer)?.Latest?.ConfigurationIndex < Succession.SupersededBy;
        Mutants.Swap(Mutant.ReadmittedReplicasFormQuorum, ref isOutdated, false);
        return isOutdated || (_hasConflict && !member.Options.Protocol.Keyed && Find(peer)?.ConflictAt > 0);
    }

    /// <summary>Determines whether a peer's snapshot may replace the state.</summary>
    public bool AcceptsSnapshot(ReplicaId peer)
    {
        FollowView();
        return !_host.IsSuspended && !Ignores(peer);
    }

    /// <summary>Starts from the record that <see cref="Save"/> returned in an earlier process, which may be empty.</summary>
    public void Start(ReadOnlySpan<byte> saved)
    {
        if (SavedHistory.Decode(saved, Directory) is { } record)
            Remember(record);
        _own.Changed = OnOwnChange;
        for (byte id = 1; id < 255 && MayLackMembers; id++)
            if (member.Mesh.IsUp(new ReplicaId(id)))
                Add(new ReplicaId(id));
        Judge();
    }

    /// <summary>Encodes the history and the conflicts for the next process.</summary>
    public byte[] Save()
    {
        (ReplicaId, ulong, long)[] conflicts =
        [
            .. _peers.Where(static p => p.ConflictAt > 0).Select(static p => (p.Id, p.Directory, p.ConflictAt)),
        ];
        _savedIndex = _own.Known.Index;
        HasUnsavedNews = false;
        _own.OnNextEntry = member.History.RequestSave;
        return new SavedHistory(Directory, _own.AcceptedLosses, _own.Known, conflicts, Succession.SupersededBy).Encode();
    }

    /// <summary>Sends a report before any other frame of the replica uses the link.</summary>
    /// <param name="store">The directory id of the peer's store at the partition's storage level.</param>
    public void OnLinkUp(ReplicaId id, ulong store)
    {
        if ((Configuration.Find(id) is null && !MayLackMembers ? Find(id) : Add(id)) is not { } peer)
            return;
        if (ReplicaAssignment.IncarnationOf(peer.Directory, store) is null)
            Update(peer, store, static (peer, store, _) => peer.Reset(store));
        peer.NeedsLandmarks = true;
#if MUTANTS
        if (Mutants.On(Mutant.HistoryReportedLate))
        {
            _nextReport = member.Now.Micros + ReportMicros;
            peer.NeedsLandmarks = false;
            return;
        }
#endif
        Send(peer, isNewLink: true);
    }

    public void OnReport(ReplicaId from, HistoryReport report)
    {
        bool mayLose = !member.Options.Protocol.Keyed; // PBFT accepts no loss, and a faulty member could end all comparisons
        Mutants.Swap(Mutant.PbftTrustsReportedLoss, ref mayLose, true);
        if (mayLose)
            _own.RaiseAcceptedLosses(report.AcceptedLosses);
        var peer = Add(from);
        Update(peer, report, static (peer, report, own) => peer.Take(report, own));
        TakeConfiguration(peer, report);
        if (peer.NeedsLandmarks)
            Send(peer);
    }

    /// <summary>Follows the configuration, and sends the reports that are due.</summary>
    public void Poll(Instant now)
    {
        var configuration = Configuration;
        foreach (var m in configuration.Members)
            if (m.Id != member.Options.Self)
                Add(m.Id);
        FollowView();
        if (Succession.Poll())
            OnNews();
        Judge();
        bool isDue = now.Micros >= _nextReport;
        for (int i = _peers.Count - 1; i >= 0; i--)
        {
            var peer = _peers[i];
            if (
                peer.NeedsLandmarks
                || (peer.Latest is { } latest && (isDue || latest.Has(ReportTraits.IsShutOut)) && peer.SentIndex != _own.Known.Index)
            )
                Send(peer);
            bool isConnected = member.Mesh.IsUp(peer.Id) || member.Mesh.AdvertisedBy(peer.Id) is not null; // it may not be dialed yet
            if (configuration.Find(peer.Id) is null && (peer.ConflictAt == 0 || (!IsStopped && !isConnected)))
                Remove(peer);
        }
        if (isDue)
            _nextReport = now.Micros + ReportMicros;
    }

    /// <summary>Takes a peer's configuration, unless a conflict or an accepted loss makes its index meaningless here.</summary>
    private void TakeConfiguration(PeerHistory peer, HistoryReport report)
    {
        if (report.Configuration is not { } reported || peer.ConflictAt > 0 || report.AcceptedLosses < _own.AcceptedLosses)
            return;
        if (Succession.Take(new ConfigurationAt(report.ConfigurationIndex, reported)))
            OnNews();
        Judge();
    }

    private void Remember(SavedHistory record)
    {
        _own.Remember(record.History, _acceptedLosses = record.AcceptedLosses);
        _savedIndex = record.History.Index;
        bool isSameLog = _savedIndex >= _own.Known.Origin;
        Mutants.Swap(Mutant.SupersededForgottenAtRestart, ref isSameLog, false);
        Succession.SupersededBy = isSameLog ? record.SupersededBy : 0;
        foreach (var (id, directory, index) in record.Conflicts)
        {
            var peer = Add(id);
            peer.Reset(directory);
            bool remains = index > _own.Known.Origin; // otherwise the partition was recovered from this replica
            Mutants.Swap(Mutant.ConflictForgottenAtRestart, ref remains, false);
            peer.ConflictAt = remains ? index : 0;
            _hasConflict |= remains;
        }
    }

    private PeerHistory? Find(ReplicaId id)
    {
        foreach (var peer in _peers)
            if (peer.Id == id)
                return peer;
        return null;
    }

    private PeerHistory Add(ReplicaId id)
    {
        if (Find(id) is { } known)
            return known;
        _peers.Add(new PeerHistory(id));
        return _peers[^1];
    }

    private void Remove(PeerHistory peer)
    {
        Update(peer, 0UL, static (peer, none, _) => peer.Reset(none));
        _peers.Remove(peer);
    }

    /// <summary>Changes what is known about a peer, and draws the conclusions before the next frame is handled.</summary>
    private void Update<T>(PeerHistory peer, T with, Action<PeerHistory, T, ReplicaHistory> change)
    {
        long before = peer.ConflictAt;
        change(peer, with, _own);
        if (peer.ConflictAt != before)
            OnNews();
        Judge();
    }

    /// <summary>Compares again when a primary-backup replica learns whether its entries can be rolled back.</summary>
    private void FollowView()
    {
        if (_mayRollBack == _own.MayRollBack)
            return;
        _mayRollBack = !_mayRollBack;
        OnOwnChange();
    }

    private void OnOwnChange()
    {
        if (_acceptedLosses != _own.AcceptedLosses)
            Succession.Forget();
        _acceptedLosses = _own.AcceptedLosses;
        foreach (var peer in _peers)
            peer.CompareAgain(_own);
        OnNews();
        Judge();
    }

    /// <summary>Makes the next poll report to all peers that take part, and save the record.</summary>
    private void OnNews()
    {
        _hasConflict = _peers.Exists(static p => p.ConflictAt > 0);
        foreach (var peer in _peers)
            peer.NeedsLandmarks |= peer.Latest is not null;
        HasUnsavedNews = true;
        member.History.RequestPoll();
    }

    private void Judge()
    {
        bool isOlderCopy = member.HasOlderCopy;
        var (verdict, hasQuorum) = _hasConflict ? JudgeConflicts(isOlderCopy) : default;
        if (_own.RefusedAt > 0 && verdict != HistoryVerdict.Outvoted)
            verdict = HistoryVerdict.Undecided;
        var state = (verdict, hasQuorum, isOlderCopy, Succession.IsShutOut);
        bool isNews = state != (Verdict, _hasQuorum, _isOlderCopy, _isShutOut);
        (Verdict, _hasQuorum, _isOlderCopy, _isShutOut) = state;
        Mutants.Swap(Mutant.OlderCopyKeepsVoting, ref isOlderCopy, false);
        _host.Suspend(IsStopped || isOlderCopy || member.IsDuplicate || _isShutOut || Succession.AwaitsCatalog);
        if (isNews)
            OnNews();
    }

    private (HistoryVerdict, bool HasQuorum) JudgeConflicts(bool isOlderCopy)
    {
        var configuration = Configuration;
        if (_host.Core is PrimaryBackupCore) // its only voter may be a primary that has removed the replicas that it ignores
            configuration = new ClusterConfiguration(configuration.Members.Select(static m => m with { Voter = true }));
        var self = isOlderCopy || IsRejectedByQuorum() ? default : (member.Options.Self, Directory);
        bool IsOlder(ReplicaId id) => !member.Options.Protocol.Keyed && member.Directories.Peers.IsOlder(id);
        var judge = new ConflictJudge(configuration, self, _peers, IsOlder, member.Mesh.IsUp);
        return (judge.Verdict, judge.HasQuorum);
    }

    /// <summary>Detects a copy that is a quorum of its own outdated configuration, which lacks the peers that have recognized it.</summary>
    private bool IsRejectedByQuorum() =>
        !member.Options.Protocol.Keyed
        && _peers.Exists(p =>
            p.ConflictAt > 0
            && p.Latest?.Has(ReportTraits.HasQuorum) == true
            && member.Directories.Own.IsRejectedBy(p.Id)
            && !member.Directories.Peers.IsOlder(p.Id)
        );

    private void Send(PeerHistory peer, bool isNewLink = false)
    {
        if (member.Mesh.Begin(peer.Id, FrameKind.History) is not { } w)
            return;
        var traits =
            If(peer.NeedsLandmarks, ReportTraits.HasLandmarks)
            | If(peer.WithLandmarks is null, ReportTraits.WantsLandmarks)
            | If(_own.MayRollBack, ReportTraits.MayRollBack)
            | If(_hasQuorum, ReportTraits.HasQuorum)
            | If(_isOlderCopy, ReportTraits.IsOlderCopy)
            | If(IsStopped, ReportTraits.IsStopped)
            | If(_isShutOut, ReportTraits.IsShutOut);
        var (index, configuration) = Succession.Committed;
        bool isNeeded = Succession.UsesReports && index > (isNewLink ? 0 : peer.Latest?.ConfigurationIndex ?? 0);
        w.Int32(partition.Number);
        var report = new HistoryReport(Directory, traits, _own.AcceptedLosses, peer.ConflictAt, _own.Known)
        {
            ConfigurationIndex = index,
            Configuration = isNeeded ? configuration : null,
        };
        report.Write(w);
        member.Mesh.End(peer.Id);
        peer.NeedsLandmarks = false;
        peer.SentIndex = _own.Known.Index;

        static ReportTraits If(bool holds, ReportTraits trait) => holds ? trait : ReportTraits.None;
    }
}
