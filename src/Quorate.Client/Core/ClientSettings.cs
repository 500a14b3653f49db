namespace Quorate.Client.Core;

/// <summary>The fixed configuration of a <see cref="ClientCore"/> or <see cref="GossipCore"/>.</summary>
internal sealed class ClientSettings
{
    /// <summary>Gets the initial addresses, as HOST:PORT. The client also tries the addresses that members report.</summary>
    public required IReadOnlyList<string> Servers { get; init; }

    /// <summary>Gets the source of the addresses that an embedded instance has discovered, or null.</summary>
    public Func<string[]>? FindServers { get; init; }

    /// <summary>Gets the embedded member that the client prefers, or null.</summary>
    public OwnMember? Own { get; init; }

    /// <summary>Gets whether the client asks its member to report each change of the members' addresses.</summary>
    public bool WatchesAddresses { get; init; }

    /// <summary>Gets the root client's addresses. A partition's client needs them to find members that were added later.</summary>
    public ServerList? Root { get; init; }

    /// <summary>Gets the identity that all cores of one client share. By default the core has its own.</summary>
    public ClusterIdentity Identity { get; init; } = new();

    /// <summary>Gets an action that the root's core calls after its cluster was replaced.</summary>
    public Action? OnReplaced { get; init; }

    /// <summary>Gets the name under which operators and other clients see this client.</summary>
    public string Name { get; init; } = "";

    /// <summary>Gets the process that the client reports to members that accept it, or null to report none.</summary>
    public Wire.ClientProcess? Process { get; init; }

    /// <summary>Gets the user name that is sent before each handshake, or an empty string for no login.</summary>
    public string User { get; init; } = "";

    public string Password { get; init; } = "";

    /// <summary>Gets the initial presence information, or null if the members should not list this client.</summary>
    public Presence? Presence { get; init; }

    public int SessionTimeoutMillis { get; init; } = 10_000;

    public long SessionTimeoutMicros => SessionTimeoutMillis * Instant.MicrosPerMilli;

    /// <summary>Gets the partition to connect to. The root partition is 0.</summary>
    public int Partition { get; init; }

    /// <summary>Gets the seed that determines the first server and the jitter of retries.</summary>
    public ulong Seed { get; init; } = 1;
}

/// <summary>The information that a client publishes about itself, in addition to its name.</summary>
/// <param name="Id">A random number above 255, chosen when the client starts.</param>
/// <param name="Version">The version of its software.</param>
/// <param name="Labels">Its labels, such as zone=a.</param>
/// <param name="Load">Its load, from 0 to 255.</param>
internal sealed record Presence(ulong Id, string Version, string Labels = "", byte Load = 0);

/// <summary>The limits and intervals of a client.</summary>
internal static class ClientLimits
{
    /// <summary>The reason for closing a connection whose first bytes are not a frame.</summary>
    public const string NotQuorate = "the server does not use the Quorate protocol, so the port may belong to another service";

    public const string UnreadableFrame = "the member sent a frame that this client cannot read; check that their versions are compatible";

    /// <summary>The maximum number of commands that are unanswered or unacknowledged. Later ones wait (primitives.md §5).</summary>
    public const int MaxOpenCommands = 1024;

    /// <summary>The maximum number of addresses that members may add to the configured ones.</summary>
    public const int MaxLearnedServers = Limits.MaxMembers;

    /// <summary>The number of unsent bytes at which the client stops writing requests.</summary>
    public const int MaxUnsentBytes = 256 * 1024;

    /// <summary>The interval at which a full send buffer is checked again.</summary>
    public const long FullBufferRetryMicros = 5_000;

    /// <summary>The idle time after which the client acknowledges more than <see cref="MaxIdleAnswers"/> pending answers.</summary>
    public const long IdleMicros = 1_000_000;
    public const int MaxIdleAnswers = 16;

    /// <summary>The minimum time that a member gets to respond to a handshake or a ping.</summary>
    public const long MinResponseTimeoutMicros = 500_000;

    /// <summary>The interval at which a group that is being created is looked up again.</summary>
    public const long RouteRetryMicros = 100_000;

    /// <summary>The maximum backoff after a round of failed connection attempts, or after a member was busy.</summary>
    public const long MaxBackoffMicros = 1_000_000;
}
