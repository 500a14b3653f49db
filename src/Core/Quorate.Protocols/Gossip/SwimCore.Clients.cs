namespace Quorate.Protocols.Gossip;

/// <summary>
/// Tracks clients (rules 18 to 20). Clients are not probed: the member that holds a client's connection reports its state. A client's
/// incarnation starts with its connection count, so the newest connection wins.
/// </summary>
internal sealed partial class SwimCore
{
    /// <summary>Reports that a client connected here or changed its properties. Its connection count includes this connection.</summary>
    public void Connect(Instant now, PeerId client, uint connection, PeerProperties properties, SwimOutbox outbox)
    {
        properties.Check();
        Enter(now, outbox);
        var known = S.Find(client);
        if (client == S.Self || S.Leaving || known is { Owner.IsNone: false } && known.Owner == client)
            return;
        if (known is not { IsLive: true } && IsFull)
            return;
        if (known is { IsConnected: true } && known.Incarnation.Start == connection && known.Properties == properties)
            return;
        if (known is not null && known.Incarnation.Start > connection)
            return; // the client has since reconnected
        var incarnation = known?.Incarnation.Start == connection ? known.Incarnation.Next : new Incarnation(connection, 0);
        if (known is null)
        {
            known = new SwimPeer(client);
            S.Peers.Insert(~S.IndexOf(client), known);
        }
        known.IsConnected = true;
        MarkAlive(known, new Rumor(client, PeerState.Alive, incarnation, S.Self, properties));
    }

    /// <summary>Reports that a client's connection closed. A client that did not announce its departure gets time to reconnect.</summary>
    public void Disconnect(Instant now, PeerId client, uint connection, bool leaves, SwimOutbox outbox)
    {
        Enter(now, outbox);
        if (S.Find(client) is not { IsConnected: true } known || known.Incarnation.Start != connection)
            return;
        known.IsConnected = false;
        var state = leaves ? PeerState.Left : PeerState.Suspect;
        OnRumor(new Rumor(client, state, known.Incarnation, S.Self));
    }

    /// <summary>
    /// Handles a rumor about a local client (rule 19): refutes accusations of a connected client, and corrects claims that an absent client
    /// is connected here.
    /// </summary>
    private bool AnswerForClient(in Rumor rumor)
    {
        var known = S.Find(rumor.Id);
        if (known is { IsConnected: true })
        {
            if (rumor.Incarnation < known.Incarnation || rumor == RumorOf(known))
                return true;
            bool isAccused = rumor.State != PeerState.Alive && rumor.Incarnation.Start == known.Incarnation.Start;
            Mutants.Swap(Mutant.SwimClientUndefended, ref isAccused, false);
            if (isAccused)
            {
                if (IsPlausible(rumor, known.Incarnation))
                    MarkAlive(known, new Rumor(known.Id, PeerState.Alive, rumor.Incarnation.Next, S.Self, known.Properties));
                return true;
            }
            known.IsConnected = rumor.Incarnation == known.Incarnation; // otherwise the client has connected elsewhere
            return false;
        }
        bool isStranger = rumor.State == PeerState.Alive && rumor.By == S.Self && known is not { IsLive: true };
        Mutants.Swap(Mutant.SwimStrangerKept, ref isStranger, false);
        if (!isStranger)
            return false;
        if (known is not null && known.Incarnation >= rumor.Incarnation)
            Spread(known, S.Self);
        else
            OnDeadOrLeft(new Rumor(rumor.Id, PeerState.Dead, rumor.Incarnation, S.Self));
        return true;
    }

    /// <summary>Suspects the clients of a member that failed, left or restarted, because they must reconnect.</summary>
    private void LoseClientsOf(PeerId member)
    {
        Mutants.Swap(Mutant.SwimClientOutlivesMember, ref member, PeerId.None);
        for (int i = 0; i < S.Peers.Count; i++)
        {
            var peer = S.Peers[i];
            if (peer.Owner == member && peer.Id != member && peer.State == PeerState.Alive)
                OnSuspect(new Rumor(peer.Id, PeerState.Suspect, peer.Incarnation, S.Self));
        }
    }

    /// <summary>Returns how long a client has to reconnect: longer if its member failed, because it may notice that late.</summary>
    private long ReconnectTimeout(SwimPeer client, PeerId accuser) =>
        accuser == client.Owner ? _options.ShortestSuspicionMicros(S.Participants) : _options.MoveMicros;
}
