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

    /// <summary>The time of the next dial. <see cref="Soon"/> means at the next poll.</summary>
    public long RedialAt = Instant.Never;
    public int Failures;

    /// <summary>Why there is no link, and where it was looked for; empty while there is one or nothing is known.</summary>
    public string DownReason = "", DownAddress = "";

    /// <summary>The time at which a poll first found the link down.</summary>
    public long DownAt = Instant.Never;

    /// <summary>There was a link in this run.</summary>
    public bool WasUp;

    /// <summary>Whether the outage was logged.</summary>
    public bool LoggedGone;

    /// <summary>Whether the handler was notified that the link is up.</summary>
    public bool NotifiedUp;
    public long NotifyAgainAt = Instant.Never;

    /// <summary>The number of the last ping on this link; each carries the next.</summary>
    public ulong Pings;

    /// <summary>Whether a ping must be sent as soon as the link is established.</summary>
    public bool PingDue;
    public long PingAt;

    /// <summary>Since when a ping waits for its pong; <see cref="Instant.Never"/> when none does.</summary>
    public long UnansweredSince = Instant.Never;

    /// <summary>Frames are old until the pong of this ping returns; 0 when they are not (DESIGN §3, Time).</summary>
    public ulong OldUntil;

    /// <summary>The newest ping of the peer that our pong still owes; 0 for none.</summary>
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
