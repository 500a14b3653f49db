namespace Quorate.Transport;

// The lifecycle of links: dialing with backoff, handshakes and failures.
internal sealed partial class Mesh
{
    private void Dial(Peer peer)
    {
        peer.RedialAt = Instant.Never;
        var link = new OutgoingLink(this, peer, ++_links, _now, _dialsWithTls);
        peer.Out = link;
        try
        {
            link.Connection = _network.Connect(peer.Address!, link);
            link.Connection.Urgent = true;
        }
        catch (NetworkException refused)
        {
            _eventLog.Log(Severity.Warning, peer.Name, refused.Message);
            peer.SetDownReason(refused.Reason);
            link.Stage = LinkStage.Closed;
            peer.Out = null;
            ScheduleRedial(peer);
        }
    }

    private void ScheduleRedial(Peer peer)
    {
        peer.ScheduleRedial(_identity.ClusterId, _now, ref _jitter);
        WakeAt(peer.RedialAt);
    }

    internal void SendHello(OutgoingLink link, Connection connection)
    {
        link.Connection = connection;
        connection.Urgent = true;
        if (_keys is null)
            (LocalHandshake(link.Peer.Id, link.Number) with { CountsOnTarget = link.CountsOnTarget }).Write(
                connection.Output,
                FrameKind.Hello
            );
        else
            SendSealedHello(_keys, link, connection.Output);
        connection.Flush();
    }

    private HandshakeMessage LocalHandshake(ReplicaId target, long link) =>
        new(
            _identity.FormatNumber,
            _identity.ClusterId,
            _identity.Self,
            target,
            _identity.Directory,
            _identity.Run,
            link,
            _identity.Address,
            _identity.Http
        );

    /// <summary>Handles the peer's response to the handshake.</summary>
    internal void OnWelcome(OutgoingLink link, ReadOnlySpan<byte> body)
    {
        if (_keys is not null || !HandshakeMessage.TryRead(body, _identity.FormatNumber, out var theirs))
            Reject(link, "sent an invalid handshake response");
        else if (IsExpected(link.Peer, theirs))
            Establish(link, theirs);
    }

    /// <summary>Checks that the expected member responded. Otherwise logs the mismatch and schedules a redial.</summary>
    private bool IsExpected(Peer peer, in HandshakeMessage theirs)
    {
        string? wrong = HandshakeRules.ValidateWelcome(_identity, peer, theirs, _handler, _now);
        if (wrong != null)
            RefuseAnswer(peer, wrong);
        return wrong == null;
    }

    private void RefuseAnswer(Peer peer, string wrong)
    {
        Refused(peer.Name, wrong);
        peer.SetDownReason(new(CloseKind.Rejected, wrong));
        RedialSlowly(peer);
    }

    private void RedialSlowly(Peer peer)
    {
        DropOutgoing(peer);
        peer.Failures = 10;
        ScheduleRedial(peer);
    }

    private void Establish(OutgoingLink link, in HandshakeMessage theirs)
    {
        var peer = link.Peer;
        link.Stage = LinkStage.Established;
        link.RemoteHandshake = theirs;
        peer.OnHandshake(theirs);
        peer.OnEstablished(_now);
        LinkChanges++;
        _outages.OnReconnected(peer, _now);
        _nextWake = Peer.Soon;
        peer.NotifyUp(_handler);
    }

    internal void RefusedByPeer(OutgoingLink link, ReadOnlySpan<byte> body)
    {
        var peer = link.Peer;
        var refusal = Refusal.Read(body, peer.Id);
        if (refusal is var (reason, text, claim))
        {
            Refused(peer.Name, $"refuses this member: {text}", HandshakeRules.SeverityOf(reason, _handler));
            peer.SetDownReason(
                new(reason == RefusalReason.DuplicateId ? CloseKind.DuplicateMember : CloseKind.Rejected, $"it refuses this member: {text}")
            );
            if (HandshakeRules.AreDifferentClusters(_identity.ClusterId, claim.Cluster))
                _handler.OnOtherCluster(peer.Id, peer.DownAddress, claim);
            _handler.OnRefusedBy(peer.Id, claim with { HasTwin = claim.HasTwin && peer.Listed.Contains(peer.DownAddress) });
        }
        RedialSlowly(peer);
        if (refusal is { Reason: RefusalReason.OtherCluster, HasClaim: true } && _keys is null && _handler.CountsOn(peer.Id))
            peer.ExpectAfter(link);
        _nextWake = Peer.Soon;
    }

    private void Refused(string about, string reason, Severity level = Severity.Warning)
    {
        Refusals++;
        _eventLog.Log(level, about, reason);
    }

    private void Disconnect(Peer peer)
    {
        if (peer.In is not null)
            BreakOffIncoming(peer.In);
        if (peer.Out is not null)
            BreakOutgoing(peer.Out, null);
    }

    private IncomingLink? Accept(Connection connection)
    {
        if (_pendingHandshakes.Count >= LinkLimits.MaxPendingHandshakes)
            return null;
        var link = new IncomingLink(this, connection);
        _pendingHandshakes.Add(link);
        return link;
    }

    /// <summary>Admits or refuses an incoming connection. In a group with keys, the peer must authenticate first.</summary>
    internal void OnHello(IncomingLink link, FrameKind kind, ReadOnlySpan<byte> body)
    {
        if (kind is not (FrameKind.Hello or FrameKind.SealedHello) || link.Hello.Length > 0)
        {
            Reject(link, "did not begin with a handshake");
            return;
        }
        ReadOnlySpan<byte> handshake = body;
        ReadOnlySpan<byte> card = default;
        if (kind == FrameKind.SealedHello)
            ReadSealed(body, out handshake, out card);
        if (!HandshakeMessage.TryRead(handshake, _identity.FormatNumber, out link.RemoteHandshake))
            Reject(link, "sent unrecognized data to the member port; connection closed");
        else if (ValidateHandshake(link.RemoteHandshake) is var (reason, text) && reason != 0)
            Refuse(link, reason, text);
        else if (kind == FrameKind.SealedHello != _keys is not null)
            Refuse(
                link,
                RefusalReason.WrongKey,
                _keys is null
                    ? $"it was started with keys, but {NameOf(_identity.Self)} was not"
                    : $"it was started without keys, but {NameOf(_identity.Self)} requires them"
            );
        else if (_keys is null)
            Admit(link);
        else
        {
            link.Hello = body.ToArray();
            VerifyCard(_keys, link.RemoteHandshake, card, link);
        }
    }

    private void Refuse(IncomingLink link, RefusalReason reason, string text)
    {
        var theirs = link.RemoteHandshake;
        Refused(theirs.Id.IsNone ? link.Host : NameOf(theirs.Id), "was refused: " + text, HandshakeRules.SeverityOf(reason, _handler));
        if (HandshakeRules.AreDifferentClusters(_identity.ClusterId, theirs.Cluster))
            _handler.OnOtherCluster(ReplicaId.None, theirs.Address, new ClusterClaim(theirs.Id, theirs.Cluster));
        var claim = new ClusterClaim(
            _identity.Self,
            _identity.ClusterId,
            ListsCaller: _byId[theirs.Id.Value]?.Listed.Contains(theirs.Address) == true,
            HasTwin: reason == RefusalReason.DuplicateId
                && HandshakeRules.DialsOtherProcess(_byId[theirs.Id.Value], theirs)
                && !_handler.IsOlderCopy(theirs.Id)
        );
        _handler.OnRefusing(theirs, reason);
        new Refusal(reason, text, _handler.Describe(claim)).Write(link.Connection.Output, _identity.FormatNumber);
        link.Connection.Flush();
        Forget(link);
        link.Connection.Close();
    }

    /// <summary>Makes an authenticated or trusted connection the peer's incoming link.</summary>
    private void Admit(IncomingLink link)
    {
        var theirs = link.RemoteHandshake;
        var peer = GetOrAddPeer(theirs.Id);
        if (HandshakeRules.IsLateDial(peer, link))
        {
            BreakIncoming(link, null);
            return;
        }
        if (RefuseCopy(link, peer))
            return;
        if (peer.In != null)
            BreakOffIncoming(peer.In);
        LinkChanges++;
        _pendingHandshakes.Remove(link);
        link.Connection.Urgent = true;
        link.Stage = LinkStage.Established;
        link.Peer = peer;
        link.Run = theirs.Run;
        link.Sender = new Sender(theirs.Id, theirs.Directory, theirs.Link);
        link.HasReceived = true;
        peer.In = link;
        peer.OnHandshake(theirs);
        peer.Http = theirs.Http;
        if (_keys is null)
        {
            LocalHandshake(theirs.Id, 0).Write(link.Connection.Output, FrameKind.Welcome);
            link.Connection.Flush();
        }
        DialBack(peer, theirs);
    }

    /// <summary>
    /// Closes the connection of a new process while an earlier one with the same directory id is still sending. That is either a fast
    /// restart or a second process on a copy of the directory. The member's address is dialed again, and the process there wins.
    /// </summary>
    private bool RefuseCopy(IncomingLink link, Peer peer)
    {
        var theirs = link.RemoteHandshake;
        bool hasRival = HandshakeRules.IsCopy(peer, link, _now) && !HandshakeRules.Displaces(peer, theirs, _handler);
        Mutants.Swap(Mutant.CopyDisplacesOriginal, ref hasRival, false);
        if (!hasRival)
            return false;
        if (HandshakeRules.Succeeds(peer.In!.RemoteHandshake, theirs, _handler))
            peer.DoubtedRun = theirs.Run; // no dial can speak for a former process
        if (peer.DoubtedRun == theirs.Run && peer.IsEstablished)
            Refuse(link, RefusalReason.DuplicateId, HandshakeRules.DescribeDuplicate(_identity, peer.Id, isCopy: true));
        else
            BreakIncoming(link, null);
        if (peer.DoubtedRun != theirs.Run)
            DialBack(peer, theirs);
        peer.DoubtedRun = theirs.Run;
        return true;
    }

    private (RefusalReason Reason, string Text) ValidateHandshake(in HandshakeMessage theirs)
    {
        if (HandshakeRules.ValidateHello(_identity, theirs, _handler) is { Reason: not 0 } refusal)
            return refusal;
        // A wiped member returns with a new directory id. If the former directory is still sending, the id is a duplicate.
        return
            HandshakeRules.FindRival(_byId[theirs.Id.Value], theirs, _now) is { } other
            && other.Sender.Directory != theirs.Directory
            && _handler.Admits(theirs.Id, other.Sender.Directory)
            ? (RefusalReason.DuplicateId, HandshakeRules.DescribeDuplicate(_identity, theirs.Id, isCopy: false))
            : default;
    }

    /// <summary>
    /// Dials a peer at once after it has connected, and drops any link to its previous run. An unlisted peer of this cluster is dialed at
    /// its advertised address: it joined while this member was down, and may be the leader (storage.md §6.4).
    /// </summary>
    private void DialBack(Peer peer, in HandshakeMessage theirs)
    {
        if (Array.IndexOf(peer.Listed, theirs.Address) >= 0)
            peer.Address = theirs.Address;
        peer.Address ??= peer.AdvertisedAddress(_identity.ClusterId);
        if (peer.Address == null)
            return;
        _nextWake = Peer.Soon;
        if (peer.Out is { Stage: LinkStage.Established } link)
        {
            if (link.Directory == theirs.Directory && link.Run == theirs.Run)
                return;
            DropOutgoing(peer);
        }
        else if (peer.Out is { Stage: LinkStage.Connecting or LinkStage.Handshaking } dial)
        {
            if (!dial.TryRestartFor(theirs, _now))
                return;
            DropOutgoing(peer);
        }
        // If the peer advertises another address, the next failure must lead there, however often the peer calls meanwhile.
        peer.Failures = peer.Address == theirs.Address ? 0 : Math.Min(peer.Failures, 1);
        peer.RedialAt = Peer.Soon;
    }

    /// <summary>Counts a protocol violation, and closes the link.</summary>
    internal void Reject(OutgoingLink link, string complaint)
    {
        Refusals++;
        BreakOutgoing(link, complaint);
    }

    internal void Reject(IncomingLink link, string complaint)
    {
        Refusals++;
        BreakIncoming(link, complaint);
    }

    private void BreakOutgoing(OutgoingLink link, string? complaint)
    {
        if (complaint is not null)
        {
            _eventLog.Log(Severity.Warning, link.Peer.Name, complaint);
            link.Peer.SetDownReason(CloseReason.Other(complaint));
        }
        DropOutgoing(link.Peer);
        ScheduleRedial(link.Peer);
    }

    internal void OutgoingClosed(OutgoingLink link, CloseReason reason)
    {
        link.Peer.SetDownReason(reason);
        Detach(link);
        ScheduleRedial(link.Peer);
    }

    private void DropOutgoing(Peer peer)
    {
        var link = peer.Out!;
        link.Connection?.Abort();
        Detach(link);
    }

    private void Detach(OutgoingLink link)
    {
        bool wasEstablished = link.Stage == LinkStage.Established;
        link.Stage = LinkStage.Closed;
        link.Seal?.Dispose();
        link.Seal = null;
        link.FrameStart = -1;
        var peer = link.Peer;
        peer.Out = null;
        if (peer.OldUntil != 0)
            peer.PingDue = true;
        peer.UnansweredSince = Instant.Never;
        if (!wasEstablished)
            return;
        LinkChanges++;
        peer.NotifyDown(_handler);
        peer.Sending.Fail(null);
    }

    /// <summary>Closes an incoming connection, and logs the reason if there is one.</summary>
    private void BreakIncoming(IncomingLink link, string? complaint)
    {
        if (complaint != null)
            _eventLog.Log(Severity.Warning, link.Peer?.Name ?? link.Host, complaint);
        if (link.Peer == null)
        {
            Forget(link);
            link.Connection.Abort();
        }
        else
            BreakOffIncoming(link);
    }

    internal void IncomingClosed(IncomingLink link)
    {
        if (link.Peer == null)
            Forget(link);
        else
            Lost(link);
    }

    private void BreakOffIncoming(IncomingLink link)
    {
        link.Connection.Abort();
        Lost(link);
    }

    private void Forget(IncomingLink link)
    {
        link.Stage = LinkStage.Closed;
        link.Seal?.Dispose();
        _pendingHandshakes.Remove(link);
    }

    private void Lost(IncomingLink link)
    {
        link.Stage = LinkStage.Closed;
        link.Seal?.Dispose();
        var peer = link.Peer!;
        peer.In = null;
        LinkChanges++;
        peer.PongOwed = 0;
        if (peer.OldUntil != 0)
            peer.PingDue = true; // the pong may be lost with it
        peer.Receiving.BreakOff(link.Sender, _handler);
        peer.NotifyDown(_handler);
        peer.Sending.Fail(peer.IsEstablished ? peer.Out : null);
        peer.NotifyAgainAt = _now + LinkLimits.HalfLinkMicros;
        _nextWake = Peer.Soon;
    }
}
