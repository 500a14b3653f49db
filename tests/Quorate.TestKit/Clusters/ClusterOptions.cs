namespace Quorate.TestKit;

/// <summary>Describes how the members of a <see cref="ProcessCluster"/> are started.</summary>
public sealed record ClusterOptions
{
    /// <summary>The password of the user <c>super</c>, if <see cref="SuperUser"/> is set.</summary>
    public const string SuperPassword = "test";

    /// <summary>The digest of <see cref="SuperPassword"/>.</summary>
    public const string SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

    /// <summary>
    /// The smallest segment size at which three members have full write windows. A new member fills four segments with zeros.
    /// </summary>
    public const int SmallSegmentBytes = 24 * 1024 * 1024;

    /// <summary>The setting for <see cref="SmallSegmentBytes"/>. It is implied, except for Totem and PBFT and in <c>./test --full</c>.</summary>
    public static readonly string SmallSegments = $"segmentBytes={SmallSegmentBytes}";

    /// <summary>Gets the replication protocol. For <c>pbft</c>, the cluster also creates the members' keys.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>Gets settings in the form NAME=VALUE. They override the other options, and earlier settings of the same name.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Gets additional arguments of <c>quorate serve</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Gets the executable, such as an older release.</summary>
    /// <remarks>The default is <see cref="TestedCommand.Path"/>, or <see cref="TestedCommand.Managed"/> with <see cref="Record"/>.</remarks>
    public string? Program { get; init; }

    /// <summary>Gets the election timeout, or null for the product's default of 150 ms.</summary>
    /// <remarks>
    /// The default of one second keeps the leader stable while other tests use the processors. A session timeout must be at least eight
    /// election timeouts, so the cluster raises <c>minSessionTimeout</c> if necessary.
    /// </remarks>
    public int? ElectionTimeoutMs { get; init; } = 1000;

    /// <summary>Gets the tick in milliseconds. By default, session timeouts range from 2 to 20 ticks.</summary>
    public int TickTime { get; init; } = 2000;

    /// <summary>Gets a value that indicates whether ZooKeeper clients can log in as <c>super</c> with <see cref="SuperPassword"/>.</summary>
    public bool SuperUser { get; init; }

    /// <summary>Gets a value that indicates whether each member runs the flight recorder.</summary>
    public bool Record { get; init; }

    /// <summary>Gets a value that indicates whether each member has its own wall clock. Requires <see cref="Needs.FakeTime"/>.</summary>
    public bool OwnClocks { get; init; }

    /// <summary>Gets the limit on each member's managed heap in bytes, or 0 for none.</summary>
    public long HeapLimit { get; init; }

    /// <summary>Gets additional environment variables of the members.</summary>
    public IReadOnlyList<(string Name, string Value)> Environment { get; init; } = [];

    /// <summary>
    /// Gets a method that receives the members' output when the cluster is disposed. Pass <c>ITestOutputHelper.WriteLine</c> to see that
    /// output whenever the test fails.
    /// </summary>
    public Action<string>? Log { get; init; }

    /// <summary>Returns the settings that the options other than <see cref="Settings"/> imply.</summary>
    internal IEnumerable<string> ImpliedSettings()
    {
        yield return $"tickTime={TickTime}";
        if (!Amounts.Full && Protocol is not ("totem" or "pbft"))
            yield return SmallSegments;
        if (SuperUser)
            yield return $"DigestAuthenticationProvider.superDigest={SuperDigest}";
        if (ElectionTimeoutMs is not { } timeout || Protocol is not ("raft" or "multi-paxos" or "zab"))
            yield break;
        yield return $"electionTimeoutMs={timeout}";
        if (8 * timeout > 2 * TickTime)
            yield return $"minSessionTimeout={8 * timeout}";
    }
}
