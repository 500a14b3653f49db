namespace Quorate.Transport;

/// <summary>The mesh's state for one other member: its outgoing and incoming links, and its redial and ping timers.</summary>
internal sealed class Peer(ReplicaId id)
{
    public readonly ReplicaId Id = id;
    public readonly string Name = $"member {id.Value}";

    /// <summary>The configured addresses, the most likely first. It is empty for an unlisted peer.</summary>
    public string[] Listed = [];

    /// <summary>The address to dial next, or null if none is known. The peer may still connect to this member.</summary>
    public string? Address;

    /// <summary>The HTTP address from its latest handshake, or an empty string.</summary>
    public string Http = "";

    /// <summary>The peer's last verified card and its secret, in a group with keys.</summary>
    public CardQuery? Card;

    public OutgoingLink? Out;
    public IncomingLink? In;
    public bool IsEstablished => Out is { Stage: LinkStage.Established };

    /// <summary>The process whose link carries nothing but facts, and why (<see cref="Mesh.Exclude"/>).</summary>
    public (ulong Directory, ulong Run, string Reason)? Exclusion;

    public bool IsUp => IsEstablished && Exclusion is null;

    /// <summary>Gets the reason of the exclusion for as long as the excluded process is connected.</summary>
    public string? ExclusionReason => In is not null || IsEstablished ? Exclusion?.Reason : null;

    /// <summary>Gets the cluster that either direction of its link has named, or 0.</summary>
    public ulong Cluster => In is { RemoteHandshake.Cluster: not 0 and var named } ? named : Out?.Cluster ?? 0;

    /// <summary>The run of the process that last connected while another process with the same directory was connected.</summary>
    public ulong? DoubtedRun;

    /// <summary>The address at which a member of another cluster has refused the last dial, and should learn that it is expected.</summary>
    private string? _expectedAt;

    /// <summary>The time of the next dial. <see cref="Soon"/> means at the next poll.</summary>
    public long RedialAt = Instant.Never;
    public int Failures;

    public readonly GrowingTimeout DialTimeout = new(LinkLimits.DialMicros);

    /// <summary>The process for whose hello a handshake was abandoned since the link was last established.</summary>
    public (ulong Directory, ulong Run) RestartedFor;

    // Why the link is down and which address was dialed. The reason is empty if the link is up or it is unknown.
    public string DownReason = "";
    public CloseKind DownKind;
    public string DownAddress = "";

    /// <summary>The time at which a poll first found the link down.</summary>
    public long DownAt = Instant.Never;

    /// <summary>Whether a link was ever established in this run.</summary>
    public bool WasUp;

    /// <summary>Whether the outage was logged.</summary>
    public bool LoggedGone;

    /// <summary>Whether the handler was notified that the link is up.</summary>
    public bool NotifiedUp;
    public long NotifyAgainAt = Instant.Never;

    /// <summary>The number of the last ping sent.</summary>
    public ulong Pings;

    /// <summary>Whether a ping must be sent as soon as the link is established.</summary>
    public bool PingDue;
    public long PingAt;

    /// <summary>The time since which a ping has been unanswered, or <see cref="Instant.Never"/>.</summary>
    public long UnansweredSince = Instant.Never;

    /// <summary>The ping until whose pong frames are marked as old, or 0 (DESIGN §3, Time).</summary>
    public ulong OldUntil;

    /// <summary>The peer's newest unanswered ping, or 0.</summary>
    public ulong PongOwed;

    public readonly BulkSender Sending = new();
    public readonly BulkReceiver Receiving = new();

    /// <summary>A deadline that has always passed.</summary>
    public const long Soon = 0;

    /// <inheritdoc cref="Mesh.Describe"/>
    public string Describe()
    {
        if (ExclusionReason is { } excluded)
            return $"{Name} ({excluded})";
        if (Address is not { } address)
            return Listed.Length > 0 ? $"{Name} ({Listed[0]})" : Name;
        if (IsEstablished || DownReason.Length == 0)
            return $"{Name} ({address})";
        // The port is irrelevant if the host does not exist.
        return $"{Name} ({(DownKind == CloseKind.NoHost ? address[..address.LastIndexOf(':')] : DownAddress)}: {DownReason})";
    }

    public void NotifyUp(IMeshHandler handler)
    {
        if (NotifiedUp || Exclusion is not null)
            return;
        NotifiedUp = true;
        NotifyAgainAt = Instant.Never;
        handler.OnLinkUp(Id, Out!.Directory, Out.Run, Out.Number);
    }

    public void NotifyDown(IMeshHandler handler)
    {
        if (!NotifiedUp)
            return;
        NotifiedUp = false;
        handler.OnLinkDown(Id);
    }

    /// <inheritdoc cref="Mesh.Exclude"/>
    public bool TryExclude(string reason, IMeshHandler handler)
    {
        if (Exclusion is not null || In is null)
            return false;
        Exclusion = (In.RemoteHandshake.Directory, In.RemoteHandshake.Run, reason);
        Receiving.BreakOff(In.Sender, handler);
        NotifyDown(handler);
        Sending.Fail(IsEstablished ? Out : null);
        return true;
    }

    /// <summary>Ends the exclusion if a handshake comes from another process.</summary>
    public void OnHandshake(in HandshakeMessage theirs)
    {
        if ((Exclusion?.Directory, Exclusion?.Run) != (theirs.Directory, theirs.Run))
            Exclusion = null;
    }

    /// <summary>Records why the link is down. The reason is logged if the outage lasts.</summary>
    public void SetDownReason(CloseReason reason)
    {
        (DownKind, DownReason) = (reason.Kind, reason.Summary);
        DownAddress = Address ?? "";
    }

    /// <summary>Makes the next dial of a refused link's address state that the peer is expected. The first such dial starts at once.</summary>
    public void ExpectAfter(OutgoingLink refused)
    {
        _expectedAt = DownAddress;
        if (!refused.CountsOnTarget)
            (Address, RedialAt) = (DownAddress, Soon);
    }

    /// <summary>Determines whether a new dial states that. It does so only once, because an older release may answer next time.</summary>
    public bool TakeExpectation()
    {
        if (_expectedAt != Address)
            return false;
        _expectedAt = null;
        return true;
    }

    /// <summary>Chooses one of the listed addresses for the first dial. If that dial fails, the usual order applies.</summary>
    public void StartAt(string address)
    {
        if (Out is null && Array.IndexOf(Listed, address) > 0)
            (Address, Failures) = (address, 1);
    }

    /// <summary>Takes the HTTP address from a new outgoing link, and resets the backoff and the ping timers.</summary>
    public void OnEstablished(long now)
    {
        Http = Out!.RemoteHandshake.Http;
        Failures = 0;
        RestartedFor = default;
        PingAt = now + LinkLimits.PingMicros;
        UnansweredSince = Instant.Never;
    }

    /// <summary>Chooses the address and the time of the next dial, with exponential backoff.</summary>
    public void ScheduleRedial(ulong cluster, long now, ref Prng jitter)
    {
        if (Failures > 0)
            Address = NextAddress(cluster);
        if (Address == null)
            return;
        long wait = Math.Min(LinkLimits.MaxRedialMicros, LinkLimits.MinRedialMicros << Math.Min(Failures++, 10));
        RedialAt = now + Math.Min(LinkLimits.MaxRedialMicros, jitter.Between(wait * 3 / 4, wait * 5 / 4));
    }

    /// <summary>Gets the next address to try: its other listed addresses, then the one that it advertises while it is connected.</summary>
    private string? NextAddress(ulong cluster)
    {
        int at = Array.IndexOf(Listed, Address);
        if (at + 1 < Listed.Length)
            return Listed[at + 1];
        return AdvertisedAddress(cluster) is { } advertised && Array.IndexOf(Listed, advertised) < 0 ? advertised
            : Listed.Length == 0 ? null
            : Listed[0];
    }

    /// <summary>Gets the address that it advertises if it is connected and belongs to the cluster, or is a listed member that has lost its disk.</summary>
    public string? AdvertisedAddress(ulong cluster) =>
        cluster != 0
        && In?.RemoteHandshake is { Address.Length: > 0 } theirs
        && (theirs.Cluster == cluster || (theirs.Cluster == 0 && Listed.Length > 0))
            ? theirs.Address
            : null;

    /// <summary>Sends a ping. Its round trip counts from the start of the turn, if that is later than the last poll.</summary>
    public ulong Ping(long now, long turn)
    {
        PingDue = false;
        PingAt = now + LinkLimits.PingMicros;
        if (UnansweredSince == Instant.Never)
            UnansweredSince = now;
        Out!.SendNumber(FrameKind.Ping, ++Pings);
        Out.Pace.OnProbe(Pings, Math.Max(turn, now));
        return Pings;
    }

    public void SendOwedPong()
    {
        if (PongOwed == 0 || !IsEstablished)
            return;
        Out!.SendNumber(FrameKind.Pong, PongOwed);
        PongOwed = 0;
    }

    public void OnPong(ulong answered, long now, long turn)
    {
        UnansweredSince = answered == Pings || !IsEstablished ? Instant.Never : now;
        if (answered >= OldUntil)
            OldUntil = 0;
        if (!IsEstablished)
            return;
        Out!.HasPong = true;
        Out.Pace.OnReceipt(answered, Math.Max(turn, now));
        SendPieces(now, turn);
    }

    /// <summary>Marks frames as old until a new ping has been answered.</summary>
    public void AfterGap(long now, long turn)
    {
        if (Address == null)
            return;
        if (IsEstablished)
            OldUntil = Ping(now, turn);
        else
            (OldUntil, PingDue) = (Pings + 1, true);
    }

    /// <summary>Sends as many pieces of the held frames as the window allows.</summary>
    public void SendPieces(long now, long turn)
    {
        var link = Out!;
        while (link.Held.Bytes > 0 && !link.Pace.IsFull)
        {
            link.SendPiece();
            Ping(now, turn);
        }
        if (link.Pace.WantsProbe)
            Ping(now, turn);
    }

    /// <summary>Sends as many bulk chunks as the window allows. Returns the microseconds until the next attempt, or Never.</summary>
    public long SendChunks(long now, long turn)
    {
        var link = Out!;
        while (true)
        {
            long before = link.Pace.Written;
            long again = Sending.Poll(link);
            if (link is { Stage: LinkStage.Established, Pace.WantsProbe: true })
                Ping(now, turn);
            bool hasSent = again == LinkLimits.BulkPaceMicros && link.Pace.Written > before;
            if (!hasSent || link.Connection!.Unsent >= LinkLimits.BulkBelowBytes || Sending.Idle)
                return again;
        }
    }
}

/// <summary>The state of one direction of a link.</summary>
internal enum LinkStage : byte
{
    Connecting,
    Handshaking,
    Established,
    Closed,
}
