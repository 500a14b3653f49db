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

    /// <summary>Gets the cluster that either direction of its link has named, or 0.</summary>
    public ulong Cluster => In is { RemoteHandshake.Cluster: not 0 and var named } ? named : Out?.Cluster ?? 0;

    /// <summary>The run of the process that last connected while another process with the same directory was connected.</summary>
    public ulong? DoubtedRun;

    /// <summary>The time of the next dial. <see cref="Soon"/> means at the next poll.</summary>
    public long RedialAt = Instant.Never;
    public int Failures;

    // Why the link is down and which address was dialed. The reason is empty if the link is up or it is unknown.
    public string DownReason = "";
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
}

/// <summary>The state of one direction of a link.</summary>
internal enum LinkStage : byte
{
    Connecting,
    Handshaking,
    Established,
    Closed,
}
