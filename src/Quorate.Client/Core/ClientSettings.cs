namespace Quorate.Client.Core;

/// <summary>What a <see cref="ClientCore"/> is told once.</summary>
internal sealed class ClientSettings
{
    /// <summary>HOST:PORT each. Members tell of others where they can be found, and those are tried too.</summary>
    public required IReadOnlyList<string> Servers { get; init; }

    /// <summary>Whether the client asks its member to report each change of the members' addresses.</summary>
    public bool WatchesAddresses { get; init; }

    /// <summary>For a partition's client, the list of the root's client. A partition can move to a member that was added later.</summary>
    public ServerList? Root { get; init; }

    /// <summary>Gets the identity that all cores of one client share. By default the core has its own.</summary>
    public ClusterIdentity Identity { get; init; } = new();

    /// <summary>Gets an action that the root's core calls after its cluster was replaced.</summary>
    public Action? OnReplaced { get; init; }

    /// <summary>What operators and other clients see of this one.</summary>
    public string Name { get; init; } = "";

    /// <summary>Said to every member before the greeting; empty: nobody.</summary>
    public string User { get; init; } = "";

    public string Password { get; init; } = "";

    /// <summary>What everybody may know who asks who is there; null: the members tell of this client to nobody.</summary>
    public Presence? Presence { get; init; }

    public int SessionTimeoutMillis { get; init; } = 10_000;

    public long SessionTimeoutMicros => SessionTimeoutMillis * Instant.MicrosPerMilli;

    /// <summary>The partition that it speaks to; 0: the root.</summary>
    public int Partition { get; init; }

    /// <summary>Chooses the first server, and the random part of pauses.</summary>
    public ulong Seed { get; init; } = 1;
}

/// <summary>What a client says of itself beside its name.</summary>
/// <param name="Id">Drawn by chance when it started; above 255.</param>
/// <param name="Version">Of its software.</param>
/// <param name="Labels">zone=a, and others.</param>
/// <param name="Load">0 to 255.</param>
internal sealed record Presence(ulong Id, string Version, string Labels = "", byte Load = 0);

/// <summary>Bounds of one client.</summary>
internal static class ClientLimits
{
    /// <summary>Why a connection is closed whose first bytes are not a frame.</summary>
    public const string NotQuorate = "it does not speak Quorate's protocol, so the port may belong to another service";

    /// <summary>Commands whose answers are open or not confirmed yet; the next ones wait (primitives.md §5).</summary>
    public const int OpenCommands = 1024;

    /// <summary>Addresses that members may add to those that the client was given.</summary>
    public const int LearnedServers = 32;

    /// <summary>Bytes that may lie unsent before more watches, questions and commands are written.</summary>
    public const int AheadBytes = 256 * 1024;

    /// <summary>After so long it looks again whether a member has read on.</summary>
    public const long FullMicros = 5_000;

    /// <summary>A client that has been quiet for so long confirms its last answers, when they are more than these.</summary>
    public const long QuietMicros = 1_000_000;
    public const int QuietAnswers = 16;

    /// <summary>The shortest time that a member gets to answer a greeting or a ping.</summary>
    public const long LeastPatienceMicros = 500_000;

    /// <summary>So long a group that is being made is left in peace before it is asked for again.</summary>
    public const long RoutePauseMicros = 100_000;

    /// <summary>The longest pause after a round in which no server answered, and after a member was busy.</summary>
    public const long LongestPauseMicros = 1_000_000;
}
