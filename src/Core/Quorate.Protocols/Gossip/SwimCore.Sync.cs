namespace Quorate.Protocols.Gossip;

/// <summary>Compares whole tables periodically to repair missed rumors and to heal partitions (rule 17).</summary>
internal sealed partial class SwimCore
{
    /// <summary>The maximum number of rows in one message. Later comparisons transfer the rest.</summary>
    public const int MaxRows = 500;

    private void Sync()
    {
        ListOtherParticipants(_sample);
        bool alone = _sample.Count == 0;
        if (Sample(_sample, 1) == 1)
            RequestSync(_sample[0]);

        // Also contact one lost peer, or a partition would never heal. Seeds that left are included: they may have returned, and an
        // isolated peer has no other contact.
        _sample.Clear();
        foreach (var peer in S.Peers)
            if (peer.State == PeerState.Dead && (peer.Owner == peer.Id || peer.Owner.IsNone))
                _sample.Add(peer.Id);
        foreach (var seed in S.Seeds)
            if (seed != S.Self && S.Find(seed) is null or { State: PeerState.Left })
                _sample.Add(seed);
        if (Sample(_sample, 1) == 1)
            RequestSync(_sample[0]);
        long pause = alone ? _options.JoinMicros : _options.SyncMicros;
        S.SyncAt = S.Now + S.Rng.Between(pause * 3 / 4, pause * 5 / 4);
    }

    /// <summary>Starts a table comparison. The request introduces this peer, which the receiver may not know.</summary>
    private void RequestSync(PeerId of) => Send(new SyncAsk(S.Self, of, TableFingerprint()) { Rumors = Piggyback(of, introduces: true) });

    /// <summary>Hashes the live peers and their incarnations, but not tombstones, which peers forget at different times.</summary>
    private ulong TableFingerprint()
    {
        var print = new Fingerprint();
        foreach (var peer in S.Peers)
            if (peer.IsLive)
                print.Add((long)peer.Id.Value, peer.PropertiesIncarnation.Start, peer.PropertiesIncarnation.Counter);
        return print.Value;
    }

    private void OnSyncAsk(SyncAsk message)
    {
        if (message.Print == TableFingerprint())
            return;
        var holdings = new PeerSummary[S.Peers.Count];
        for (int i = 0; i < holdings.Length; i++)
            holdings[i] = SummaryOf(S.Peers[i]);
        Send(new SyncDigest(S.Self, message.From, holdings) { Rumors = Piggyback(message.From) });
    }

    /// <summary>Summarizes a row. A suspect is reported as alive, because suspicions spread only as rumors.</summary>
    private static PeerSummary SummaryOf(SwimPeer peer) =>
        peer.IsLive
            ? new PeerSummary(peer.Id, PeerState.Alive, peer.PropertiesIncarnation)
            : new PeerSummary(peer.Id, peer.State, peer.Incarnation);

    private static Rumor RowOf(SwimPeer peer) =>
        peer.IsLive
            ? new Rumor(peer.Id, PeerState.Alive, peer.PropertiesIncarnation, peer.Owner, peer.Properties)
            : new Rumor(peer.Id, peer.State, peer.Incarnation, peer.By);

    private void OnSyncDigest(SyncDigest message)
    {
        var rows = new List<Rumor>();
        var wanted = new List<PeerId>();
        int mine = 0;
        foreach (var theirs in message.Holdings) // both lists are sorted by ID
        {
            while (mine < S.Peers.Count && S.Peers[mine].Id.CompareTo(theirs.Id) < 0)
                Offer(S.Peers[mine++], rows);
            if (mine < S.Peers.Count && S.Peers[mine].Id == theirs.Id)
                Compare(S.Peers[mine++], theirs, message.From, rows, wanted);
            else if (theirs.State == PeerState.Alive)
                wanted.Add(theirs.Id);
        }
        while (mine < S.Peers.Count)
            Offer(S.Peers[mine++], rows);
        if (rows.Count > MaxRows)
            rows.RemoveRange(MaxRows, rows.Count - MaxRows);
        if (wanted.Count > MaxRows)
            wanted.RemoveRange(MaxRows, wanted.Count - MaxRows);
        if (rows.Count + wanted.Count > 0)
            Send(new SyncRows(S.Self, message.From, rows, wanted));
    }

    /// <summary>Offers a row that the other peer lacks, except a tombstone, which that peer may have forgotten (rule 10).</summary>
    private static void Offer(SwimPeer peer, List<Rumor> rows)
    {
        if (peer.IsLive)
            rows.Add(RowOf(peer));
    }

    private void Compare(SwimPeer mine, in PeerSummary theirs, PeerId from, List<Rumor> rows, List<PeerId> wanted)
    {
        var held = SummaryOf(mine);
        int order = held.Incarnation.CompareTo(theirs.Incarnation);
        if (order == 0)
            order = held.State.CompareTo(theirs.State);
        if (order == 0 || (!mine.IsLive && theirs.State != PeerState.Alive))
            return;
        if (order > 0)
            rows.Add(RowOf(mine));
        else if (theirs.State == PeerState.Alive && mine.Id != S.Self)
            wanted.Add(theirs.Id);
        else
        {
            OnSyncedDeparture(new Rumor(theirs.Id, theirs.State, theirs.Incarnation, from), from);
            if (mine.Id == S.Self)
                rows.Add(RowOf(mine));
        }
    }

    private void OnSyncRows(SyncRows message)
    {
        foreach (var row in message.Rows)
        {
            if (row.State == PeerState.Alive)
                OnRumor(row);
            else
                OnSyncedDeparture(row, message.From);
        }
        if (message.Wanted.Count == 0)
            return;
        var rows = new List<Rumor>();
        foreach (var id in message.Wanted)
            if (rows.Count < MaxRows && S.Find(id) is { IsLive: true } peer)
                rows.Add(RowOf(peer));
        if (rows.Count > 0)
            Send(new SyncRows(S.Self, message.From, rows, []));
    }

    /// <summary>
    /// Handles a departure reported by table synchronization. The report may be stale, so the peer is only notified and probed (rule 11),
    /// unless it left voluntarily or the report is from the client's own member.
    /// </summary>
    private void OnSyncedDeparture(in Rumor rumor, PeerId from)
    {
        var known = S.Find(rumor.Id);
        bool itself = rumor.Id == S.Self || rumor.State == PeerState.Left || known?.IsConnected == true || known?.Owner == from;
        Mutants.Swap(Mutant.SwimHearsayKills, ref itself, true);
        if (itself)
        {
            OnRumor(rumor);
            return;
        }
        if (known is not { IsLive: true } peer || rumor.Incarnation < peer.Incarnation)
            return;
        if (!IsPlausible(rumor, peer.Incarnation))
            return;
        if (!peer.IsParticipant)
        {
            Send(new GossipMessage(S.Self, peer.Owner) { Rumors = [rumor] });
            return;
        }
        foreach (var doubt in S.Doubted)
            if (doubt.Id == peer.Id)
                return;
        S.Doubted.Add(new PeerSummary(peer.Id, rumor.State, rumor.Incarnation));
        Send(new GossipMessage(S.Self, peer.Id) { Rumors = [rumor] });
    }
}
