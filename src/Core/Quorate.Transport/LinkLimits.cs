namespace Quorate.Transport;

/// <summary>The limits of links between members (DESIGN §9.7). Limits that other projects also need are in <see cref="Limits"/>.</summary>
internal static class LinkLimits
{
    /// <summary>The maximum frame size before the handshake completes, which bounds the memory of an unknown peer.</summary>
    public const int MaxHandshakeBytes = 1024;

    /// <summary>The maximum size of the card in a sealed handshake.</summary>
    public const int MaxCardBytes = 160;

    /// <summary>UTF-8 bytes of an address or of a refusal's reason in a handshake.</summary>
    public const int MaxTextBytes = 320;

    /// <summary>The maximum number of connections in their handshake. Further ones are closed immediately.</summary>
    public const int MaxPendingHandshakes = 256;

    /// <summary>The first <see cref="GrowingTimeout"/> for the handshake of an incoming connection.</summary>
    public const long HandshakeTimeoutMicros = 5_000_000;

    /// <summary>Microseconds in which a dial must connect, and its first <see cref="GrowingTimeout"/> for the handshake response.</summary>
    public const long DialMicros = 2_000_000;

    /// <summary>Microseconds before the first redial.</summary>
    public const long MinRedialMicros = 20_000;

    /// <summary>The maximum microseconds between redials.</summary>
    public const long MaxRedialMicros = 500_000;

    /// <summary>Microseconds between pings on an established link.</summary>
    public const long PingMicros = 1_000_000;

    /// <summary>Microseconds without a pong after which a link is closed and redialed.</summary>
    public const long PongMicros = 4_000_000;

    /// <summary>Microseconds without any frame after which an incoming connection is closed.</summary>
    public const long SilentMicros = 10_000_000;

    /// <summary>Microseconds without a link before a member is logged as gone. A broken link recovers within two redials.</summary>
    public const long GoneMicros = 500_000;

    /// <summary>Microseconds after startup before an unreachable member is logged, because members come up one by one.</summary>
    public const long AbsentMicros = 3_000_000;

    /// <summary>Microseconds for which a frame proves that a member is alive, so that another with its id is a duplicate.</summary>
    public const long DuplicateMicros = 1_500_000;

    /// <summary>Microseconds after which a link that lost only its incoming direction is reported up again.</summary>
    public const long HalfLinkMicros = 500_000;

    /// <summary>The unread bytes above which large messages wait, while nothing is known about the link.</summary>
    public const int MinWindowBytes = 8 * 1024;

    /// <summary>
    /// Microseconds for which a heartbeat may wait behind large messages. A proof of serving needs two round trips, so four such delays
    /// must fit well within <see cref="Limits.ServeWithoutLeaderMicros"/>.
    /// </summary>
    public const long QueueMicros = 60_000;

    /// <summary>The size up to which the entries or requests of one partition overtake the large ones of another.</summary>
    public const int SmallBytes = 1024;

    /// <summary>Microseconds between the notices that a large message is still arriving.</summary>
    public const long ArrivalNoticeMicros = 50_000;

    /// <summary>No bulk chunk is added while this many bytes are unsent, so urgent frames wait for at most one chunk.</summary>
    public const int BulkBelowBytes = 64 * 1024;

    /// <summary>The maximum unconfirmed bytes of a bulk transfer.</summary>
    public const long BulkWindowBytes = 8L * 1024 * 1024;

    /// <summary>The bytes of a bulk transfer between two confirmations.</summary>
    public const long BulkConfirmBytes = 1024 * 1024;

    /// <summary>The bytes waiting for a bulk receiver's disk at which it stops confirming.</summary>
    public const long BulkBacklogBytes = 8L * 1024 * 1024;

    /// <summary>Microseconds until the next chunk when nothing else wakes the event loop.</summary>
    public const long BulkPaceMicros = 1_000;

    /// <summary>Microseconds until a transfer that is blocked by its window or a slow link is retried.</summary>
    public const long BulkRetryMicros = 10_000;
}
