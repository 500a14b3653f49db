using Quorate.Storage;

namespace Quorate.Runtime.History;

/// <summary>Drives the verifiers of a member's replicas, saves their records, and logs their conflicts (history.md).</summary>
internal sealed class HistoryMonitor(Member member)
{
    private const long PollMicros = 100_000;

    /// <summary>How long a saved record stays unsynced. A sync right after an election would delay the save of the first write.</summary>
    private const long SyncMicros = 5_000_000;

    /// <summary>The shortest interval between two saves without news. It grows by that much for each <see cref="SaveBytes"/>.</summary>
    private const long SaveMicros = 100_000;
    private const int SaveBytes = 16 * 1024;

    /// <summary>How long a save is postponed while each poll finds <see cref="BusyEntries"/>. Saves would cost 2% of the CPU time.</summary>
    private const long BusyMicros = 1_000_000;
    private const long BusyEntries = 100;

    /// <summary>How long a verdict must stand before it is logged. The first reports of a conflict often change it.</summary>
    private const long LogMicros = 1_000_000;

    private string[] _previous = [];
    private string[] _logged = [];
    private long _nextPoll;
    private long _nextSave;
    private long _entries;
    private long _nextSync = Instant.Never;
    private long _nextLog;
    private bool _hadOlderCopy;
    private bool _wasDuplicate;
    private int _shutOutCount;

    /// <summary>Gets the number of this member's replicas that know of a conflict.</summary>
    public int ConflictCount { get; private set; }

    /// <summary>Gets the number of those replicas that have stopped.</summary>
    public int StoppedCount { get; private set; }

    /// <summary>Gets the number of superseded replicas, once they have been logged. A partition that moves is superseded briefly.</summary>
    public int SupersededCount => _logged.Length > 0 && ConflictCount == 0 ? _shutOutCount : 0;

    private int PartitionCount => member.Host is null ? 0 : 1 + (member.Groups?.All.Count ?? 0);

    /// <summary>Starts to verify a replica. It must be called before the replica handles a frame.</summary>
    public void Attach(Partition partition)
    {
        partition.History = new HistoryVerifier(member, partition);
        partition.History.Start(member.Store.History.RecordOf(partition.Number));
        RequestPoll();
    }

    /// <summary>Makes the current turn send reports and save records.</summary>
    public void RequestPoll() => _nextPoll = 0;

    /// <summary>Makes a turn save the records as soon as the interval allows, which is at once after a pause.</summary>
    public void RequestSave() => _nextPoll = Math.Min(_nextPoll, _nextSave);

    /// <inheritdoc cref="HistoryVerifier.IsExcluded"/>
    public bool IsExcluded(int partition, ReplicaId id) => member.FindPartition(partition)?.History?.IsExcluded(id) == true;

    /// <summary>
    /// Describes the conflicts and their remedies. A superseded partition counts only with a current catalog, because it may have moved.
    /// </summary>
    public string[] Describe()
    {
        var conflicts = new List<HistoryConflict>();
        var superseded = new List<int>();
        for (int i = 0; i < PartitionCount; i++)
        {
            if (PartitionAt(i).History is { Verdict: not HistoryVerdict.None } verifier)
                conflicts.Add(verifier.Conflict);
            else if (PartitionAt(i).History is { Succession.IsShutOut: true } && !member.Removed && (i == 0 || member.Serving))
                superseded.Add(PartitionAt(i).Number);
        }
        string[] texts = conflicts.Count == 0 ? [] : ConflictMessages.Of(member.Options, member.Groups, conflicts);
        return superseded.Count == 0 ? texts : [.. texts, ConflictMessages.OfSuperseded([.. superseded])];
    }

    /// <summary>Describes the conflicts for the status. A member that does not serve and has none reports that of its peers.</summary>
    public string[] DescribeWithPeers()
    {
        string[] own = Describe();
        return own.Length == 0 && PartitionCount > 0 && !member.Serving && PartitionAt(0).History?.StoppedPeers is [_, ..] stopped
            ? [ConflictMessages.OfStoppedPeers(stopped)]
            : own;
    }

    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run)
    {
        for (int i = 0; i < PartitionCount; i++)
            PartitionAt(i).History!.OnLinkUp(peer, PartitionAt(i).Linked.NameOf(directory, run));
    }

    /// <summary>Handles a report. Returns false if it is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        int number = r.Int32();
        if (HistoryReport.Read(ref r) is not { } report)
            return false;
        member.FindPartition(number)?.History?.OnReport(from, report);
        return true;
    }

    /// <summary>Runs at the end of a turn. It needs no timer, because a member with peers wakes several times per second.</summary>
    public void Poll(Instant now)
    {
        if (now.Micros < _nextPoll && _hadOlderCopy == member.HasOlderCopy && _wasDuplicate == member.IsDuplicate)
            return;
        (_hadOlderCopy, _wasDuplicate) = (member.HasOlderCopy, member.IsDuplicate);
        bool hadConflict = ConflictCount > 0;
        ConflictCount = StoppedCount = _shutOutCount = 0;
        bool hasNews = false;
        long entriesBefore = _entries;
        _entries = 0;
        for (int i = 0; i < PartitionCount; i++)
        {
            var verifier = PartitionAt(i).History!;
            verifier.Poll(now);
            _entries += PartitionAt(i).Host!.History.Known.Index;
            ConflictCount += verifier.Verdict == HistoryVerdict.None ? 0 : 1;
            StoppedCount += verifier.IsStopped ? 1 : 0;
            _shutOutCount += verifier.Succession.IsShutOut ? 1 : 0;
            hasNews |= verifier.HasUnsavedNews && IsUnsaved(PartitionAt(i));
        }
        _nextPoll = now.Micros + PollMicros;
        if (hasNews || now.Micros >= _nextSave + (_entries - entriesBefore >= BusyEntries ? BusyMicros : 0))
            Save();
        if (now.Micros >= _nextSync || (hasNews && (hadConflict || ConflictCount > 0)))
            Sync();
        if (now.Micros >= _nextLog && ConflictCount + _shutOutCount + _previous.Length > 0)
            Log(now);
    }

    /// <summary>Makes all records durable, because the member stops.</summary>
    public void Stop()
    {
        Save();
        Sync();
    }

    private void Save()
    {
        bool isAnySaved = false;
        for (int i = 0; i < PartitionCount; i++)
        {
            if (PartitionAt(i) is var partition && !IsUnsaved(partition))
                continue;
            member.Store.History.SetRecord(partition.Number, partition.History!.Save());
            isAnySaved = true;
        }
        if (!isAnySaved)
            return;
        member.Store.History.Save();
        _nextSave = member.Now.Micros + SaveMicros * (1 + member.Store.History.RecordBytes / SaveBytes);
        _nextSync = Math.Min(_nextSync, member.Now.Micros + SyncMicros);
    }

    private void Sync()
    {
        if (_nextSync == Instant.Never)
            return;
        _nextSync = Instant.Never;
        if (member.Groups is { } groups)
            RemoveEnded(groups);
        member.Store.History.Sync();
    }

    private void RemoveEnded(Groups.GroupHost groups) =>
        member.Store.History.RemoveRecords(number => number != 0 && groups.FindAssignment(number) is not { State: AssignmentState.Begun });

    private static bool IsUnsaved(Partition partition) => partition.History!.IsUnsaved && !partition.Host!.Store.Journal.IsInMemory;

    private Partition PartitionAt(int place) => place == 0 ? member.FindPartition(0)! : member.Groups!.All[place - 1];

    private void Log(Instant now)
    {
        _nextLog = now.Micros + LogMicros;
        string[] present = Describe();
        string[] stable = [.. present.Where(_previous.Contains)];
        foreach (string text in stable.Where(text => !_logged.Contains(text)))
            member.Notes.Log(LogEvent.HistoryConflict, Severity.Error, text);
        if (present.Length == 0 && _logged.Length > 0)
            member.Notes.Log(LogEvent.HistoryConflict, Severity.Info, "the history conflict has ended");
        if (stable.Length > 0 || present.Length == 0)
            _logged = stable;
        _previous = present;
    }
}
