namespace Quorate.Transport;

// Handles received frames, and polls the timers of each link.
internal sealed partial class Mesh
{
    internal void Deliver(IncomingLink link, FrameKind kind, ReadOnlySpan<byte> body)
    {
        var peer = link.Peer!;
        link.HasReceived = link.HasCompletedFrame = true;
        if (kind is FrameKind.Piece or FrameKind.Bulk)
            link.IsArriving = link.HasReceivedPart = true;
        FramesReceived++;
        switch (kind)
        {
            case FrameKind.Ping:
                if (!TryReadNumber(body, out ulong asked))
                    break;
                link.LastPing = peer.PongOwed = asked;
                peer.SendOwedPong();
                return;
            case FrameKind.Pong:
                if (!TryReadNumber(body, out ulong answered) || answered > peer.Pings)
                    break;
                peer.OnPong(answered, _now, _turn);
                return;
            case not FrameKind.Facts when peer.Exclusion is not null:
                return;
            case FrameKind.Piece:
                if (!link.TakePiece(body))
                    break;
                return;
            case FrameKind.Bulk:
                if (!peer.Receiving.Take(From(link, peer), body, _handler))
                    break;
                return;
            case FrameKind.BulkConfirm:
                var reader = new ByteReader(body);
                uint number = reader.UInt32();
                long received = reader.Int64();
                bool whole = reader.Bool();
                if (reader.Failed || !peer.Sending.Confirmed(number, received, whole))
                    break;
                _nextWake = Peer.Soon;
                return;
            case FrameKind.Hello or FrameKind.Welcome or FrameKind.Refusal or FrameKind.SealedHello or FrameKind.SealedWelcome:
                break;
            default:
                if (!_handler.OnFrame(From(link, peer), kind, body))
                    break;
                return;
        }
        if (link.Stage == LinkStage.Established)
            Reject(link, $"sent an invalid frame of kind {(byte)kind}; the link is closed");
    }

    /// <summary>Returns a frame's sender, marked as old until the ping sent after a pause has been answered.</summary>
    private static Sender From(IncomingLink link, Peer peer) => peer.OldUntil == 0 ? link.Sender : link.Sender with { Old = true };

    private void PollPendingHandshakes(long late)
    {
        for (int i = _pendingHandshakes.Count - 1; i >= 0; i--)
        {
            var link = _pendingHandshakes[i];
            if (link.HasExpired(_acceptTimeout, _now, late))
                Reject(link, "connected to the member port but sent no handshake; connection closed");
            else
                WakeAt(link.Deadline);
        }
    }

    private void PollIncoming(Peer peer, long late)
    {
        if (peer.In is not { } link)
            return;
        if (link.NoticeArrival(_now))
            _handler.OnArriving(peer.Id);
        link.LastReceivedAt = link.HasReceived ? _now : link.LastReceivedAt + late;
        link.HasReceived = false;
        if (_now - link.LastReceivedAt >= LinkLimits.SilentMicros)
        {
            peer.SetDownReason(CloseReason.NoAnswer);
            BreakIncoming(link, null);
        }
        else
            WakeAt(link.LastReceivedAt + LinkLimits.SilentMicros);
    }

    private void PollOutgoing(Peer peer, long late)
    {
        if (peer.Out is { Stage: LinkStage.Connecting or LinkStage.Handshaking } dial && _now >= dial.Deadline)
        {
            dial.OnExpired(_now);
            DropOutgoing(peer);
            ScheduleRedial(peer);
        }
        if (peer.Out == null && _now >= peer.RedialAt)
            Dial(peer);
        if (peer.Out is { Stage: not LinkStage.Established } pending)
            WakeAt(pending.Deadline);
        if (peer.Out == null)
            WakeAt(peer.RedialAt);
        if (_identity.ClusterId != 0) // until then, bootstrap reports the missing members
            WakeAt(_outages.Poll(peer, _now));
        if (!peer.IsEstablished)
            return;
        peer.SendOwedPong();
        if (peer.UnansweredSince != Instant.Never)
            peer.UnansweredSince += late;
        // Without an incoming link, only a new dial shows that the peer is alive. A member that has yet to join may not be dialed back.
        bool expectsPongs = peer.In != null || _identity.ClusterId != 0;
        if (expectsPongs && peer.UnansweredSince != Instant.Never && _now - peer.UnansweredSince >= peer.Out!.PongMicros)
        {
            peer.SetDownReason(CloseReason.NoAnswer);
            BreakOutgoing(peer.Out!, null);
            return;
        }
        if (peer.PingDue || _now >= peer.PingAt)
        {
            peer.Out!.Held.Trim();
            Ping(peer);
        }
        WakeAt(peer.PingAt);
        if (peer.NotifiedUp || peer.Exclusion is not null)
            return;
        if (peer.In != null || _now >= peer.NotifyAgainAt)
            peer.NotifyUp(_handler);
        else
            WakeAt(peer.NotifyAgainAt);
    }

    private void PollBodies(Peer peer)
    {
        if (peer.Receiving.ConfirmDue)
        {
            if (peer.IsEstablished && (peer.Receiving.WholeDue || _handler.BulkBacklog(peer.Id) < LinkLimits.BulkBacklogBytes))
                peer.Receiving.Confirm(peer.Out!);
            else
                WakeAt(_now + LinkLimits.BulkRetryMicros);
        }
        if (peer.Sending.Idle)
            return;
        if (!peer.IsUp)
        {
            peer.Sending.Fail(null);
            return;
        }
        long again = peer.SendChunks(_now, _turn);
        if (again != Instant.Never)
            WakeAt(_now + again);
    }
}
