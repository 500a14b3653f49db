using System.Diagnostics.CodeAnalysis;

namespace Quorate;

// The options of an instance that finds its cluster by itself.
public sealed partial class QuorateOptions
{
    private const int UsualElectionTimeoutMs = (int)(Limits.ElectionTimeoutMicros / Instant.MicrosPerMilli);

    /// <summary>Instances share processors with applications and with starting successors, which stall a leader for a while.</summary>
    private const int InstanceElectionTimeoutMs = 500;

    private int? _electionTimeoutMs;
    private int? _segmentBytes;
    private int? _maxMembers;
    private int? _formingDelayMs;
    private int? _replaceAfterMs;

    /// <summary>
    /// Gets or sets the HOST:PORT addresses at which this instance finds the others, separated by commas. A DNS name may have several
    /// addresses. The instances then form a cluster and choose their IDs by themselves, so <see cref="Members"/> must be empty.
    /// </summary>
    [AllowNull]
    public string Join
    {
        get => field ?? "";
        set;
    }

    /// <summary>Gets or sets the name that all instances of the cluster share. <see cref="Join"/> requires it.</summary>
    [AllowNull]
    public string ClusterName
    {
        get => field ?? "";
        set;
    }

    /// <summary>
    /// Gets or sets the secret, of at least 16 characters, with which the instances authenticate each other and encrypt their connections.
    /// It leaves the client port open, so prefer <see cref="Secret"/>.
    /// </summary>
    [AllowNull]
    public string ClusterSecret
    {
        get => field ?? "";
        set;
    }

    /// <summary>Gets or sets the HOST:PORT at which other instances reach this one. The default is its peer listen address.</summary>
    [AllowNull]
    public string Advertise
    {
        get => field ?? "";
        set;
    }

    /// <summary>Gets or sets the number of voters that form the cluster, and that it maintains. The default is 3.</summary>
    /// <remarks>In an existing cluster, a new value applies once all members have it.</remarks>
    public int Voters { get; set; } = 3;

    /// <summary>
    /// Gets or sets a value indicating whether the data directory ends with the process. A graceful stop then hands over the member's vote
    /// and data. If all instances stop, all data is lost.
    /// </summary>
    public bool Disposable { get; set; }

    /// <summary>Gets or sets the number of members beyond which instances stand by. The default is <see cref="Voters"/> plus 4.</summary>
    public int MaxMembers
    {
        get => _maxMembers ?? Voters + 4;
        set => _maxMembers = value;
    }

    /// <summary>Gets or sets a value indicating whether this instance may form a new cluster. Otherwise it only joins one.</summary>
    public bool AllowForming { get; set; } = true;

    /// <summary>Gets or sets what empty instances do when their cluster no longer answers. By default, they wait.</summary>
    public ClusterLossAction OnLoss { get; set; }

    /// <summary>
    /// Gets or sets how long an empty instance looks for a cluster before it forms one, in milliseconds. It must exceed the time that DNS
    /// takes to list a new instance. The default is 5,000, or 500 if <see cref="Join"/> has only IP addresses and localhost.
    /// </summary>
    public int FormingDelayMs
    {
        get => _formingDelayMs ?? (Join.Length > 0 && InstanceSettings.Seeds(this).All(IsLiteral) ? 500 : 5_000);
        set => _formingDelayMs = value;
    }

    /// <summary>
    /// Gets or sets how long a member may be absent before others take its vote and its replicas, in milliseconds. The default is 10
    /// minutes, or 20 seconds with <see cref="Disposable"/>.
    /// </summary>
    public int ReplaceAfterMs
    {
        get => _replaceAfterMs ?? (Disposable ? 20_000 : 600_000);
        set => _replaceAfterMs = value;
    }

    /// <summary>Gets or sets how long a stop with <see cref="Disposable"/> waits for its handover, in milliseconds. The default is 25,000.</summary>
    /// <remarks>The time restarts whenever a replica has moved, up to a total of ten times this value.</remarks>
    public int LeaveTimeoutMs { get; set; } = 25_000;

    /// <summary>
    /// Gets or sets a number that all fencing tokens, versions and generated IDs of a newly formed cluster exceed. After the loss of every
    /// disk, set it to the highest such value that another system has stored. It has no effect on an existing cluster.
    /// </summary>
    public long TokensAbove { get; set; }

    /// <summary>
    /// Gets or sets the name of the Kubernetes pod, in a StatefulSet, that runs this instance. A graceful stop then hands over the
    /// member's vote and data if the StatefulSet was scaled down below this pod. The pod's service account must be able to read it.
    /// </summary>
    [AllowNull]
    public string StatefulSetPod
    {
        get => field ?? "";
        set;
    }

    private int DefaultElectionTimeoutMs =>
        Join.Length > 0 ? Math.Clamp(LongestElectionTimeoutMs, UsualElectionTimeoutMs, InstanceElectionTimeoutMs) : UsualElectionTimeoutMs;

    private static bool IsLiteral(string seed) =>
        Address.Parse(seed, out _) is { Host: var host } && (host == "localhost" || System.Net.IPAddress.TryParse(host, out _));
}
