namespace Quorate.Protocols.Totem;

/// <summary>Compacts the log and installs snapshots, which the host creates, stores and streams.</summary>
internal sealed partial class TotemCore
{
    private void OnSnapshotStored(SnapshotStored m)
    {
        var snapshot = m.Snapshot;
        // Superseded by an installed snapshot, or taken from an unusable state.
        if (snapshot.Index <= S.Snapshot.Index || S.BaseLost)
            return;
        Invariant.That(
            snapshot.Index <= S.Commit && S.Log.Matches(snapshot.Index, snapshot.Term),
            "SnapshotSound",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is not of this log"
        );
        S.Snapshot = snapshot;
        Compact(m.KeepFrom, m.HoldAfter);
    }

    /// <summary>
    /// Compacts the log, keeping TrailingBytes before the snapshot for lagging members. It also keeps the entries that follow a snapshot in
    /// transit, and those that a member is fetching, because it might otherwise never catch up (links.md §6).
    /// </summary>
    private void Compact(long keepFrom, long holdAfter)
    {
        long begin = Math.Max(S.Log.TrailingBegin(S.Snapshot.Index, _options.TrailingBytes), Math.Min(keepFrom - 1, S.Snapshot.Index));
        long bound = S.Log.TrailingBegin(S.Snapshot.Index, 4 * _options.TrailingBytes);
        foreach (var f in S.Fetchers)
            if (f.Snapshot > 0)
                begin = Math.Max(bound, Math.Min(begin, f.Snapshot));
        foreach (var f in S.Fetchers)
        {
            // A member sends no request while its snapshot or a large entry is on its way.
            long needed = f.Snapshot > 0 ? f.Snapshot : f.Request.Prev;
            bool isFetching = f.Snapshot > 0 || Ring.State.CountedNow - f.AskedAt < 3 * Limits.CatchUpSilenceMicros;
            if (isFetching && needed >= Math.Max(holdAfter, S.Log.BeginIndex))
                begin = Math.Min(begin, needed);
        }
        if (begin > S.Log.BeginIndex)
            S.Log.BeginAt(begin);
        while (S.Configurations.Count > 1 && S.Configurations[1].Index <= S.Log.BeginIndex)
            S.Configurations.RemoveAt(0);
        _out.PersistLogBegin(S.Log.BeginIndex, S.Log.BeginTerm, S.Snapshot);
        _out.Log("log begins behind, snapshot", S.Log.BeginIndex, S.Snapshot.Index);
    }

    private void OnSupplySnapshot(SupplySnapshot m)
    {
        var snapshot = m.Body.Snapshot;
        if (!MayTake)
            return;
        if (S.BaseLost ? snapshot.Index < S.Log.BeginIndex : snapshot.Index <= S.Commit)
        {
            if (!S.Source.IsNone)
                FetchFrom(S.Source); // the snapshot is outdated; continue from the current position
            return;
        }
        PersistBatch();
        bool keepTail = S.Log.Matches(snapshot.Index, snapshot.Term);
        Rules.Reached(Rule.SnapshotInstalled);
        DiscardStaged();
        // A crash before the switch is durable leaves the old log. If that belongs to this epoch, it is a prefix of the new one.
        long sure = S.Installed ? Math.Min(S.DurableIndex, snapshot.Index) : 0;
        var ticket = _out.PersistSwitch(m.Body, keepTail);
        _out.DeliverInstall(m.Body);
        if (keepTail)
        {
            S.Log.BeginAt(snapshot.Index);
            S.Configurations.RemoveAll(c => c.Index <= snapshot.Index);
            S.Configurations.Insert(0, m.Configuration);
            S.Mark.RemoveAll(d => d.Index <= snapshot.Index);
        }
        else
        {
            // The snapshot is decided and conflicts with the local log, so the conflicting entries were never decided.
            S.Log.Reset(snapshot.Index, snapshot.Term);
            S.Configurations.Clear();
            S.Configurations.Add(m.Configuration);
            S.Mark.Clear();
        }
        if (!keepTail || S.BaseLost)
        {
            S.Spans.Clear();
            S.Spans.Add(new LogSpan(sure + 1, S.Log.Last, ticket, AllMembers));
        }
        S.Snapshot = snapshot;
        S.BaseLost = false;
        S.Commit = S.Applied = snapshot.Index;
        S.Decided = Math.Max(S.Decided, snapshot.Index);
        Ring.AddPeers(S.Configuration);
        _out.Log("snapshot installed at, tail kept", snapshot.Index, keepTail ? 1 : 0);
        S.FetchPrev = snapshot.Index;
        OpenTermWhenReached();
        if (!S.Source.IsNone)
            FetchFrom(S.Source);
    }
}
