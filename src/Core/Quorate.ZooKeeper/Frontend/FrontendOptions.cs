using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>The settings of the ZooKeeper client port. Settings that ZooKeeper also has use its names (DESIGN §8).</summary>
internal sealed class FrontendOptions : ServingLimits
{
    /// <summary>Gets the user:BASE64 digest of the superuser, who bypasses access lists, or an empty string.</summary>
    public string SuperDigest { get; init; } = "";

    public AuthenticationRules Authentication { get; init; } = new();

    /// <summary>
    /// Gets the comma-separated four-letter words to answer, or <c>*</c> for all. If empty, all are answered, except that wchc, wchp, crst
    /// and srst require a loopback listener.
    /// </summary>
    public string FourLetterWords { get; init; } = "";

    /// <summary>Gets whether clients may change the membership with reconfig.</summary>
    public bool AllowReconfig { get; init; }

    /// <summary>Bytes of the largest frame (jute.maxbuffer).</summary>
    public int MaxRequestBytes { get; init; } = Limits.MaxRequestBytes;

    /// <summary>Gets the version that four-letter words report: the compatible ZooKeeper version, then Quorate's.</summary>
    public string VersionText { get; init; } = "3.9.5-quorate-0.5.0, built on 2026-12-26 00:00 UTC";

    /// <summary>HOST:PORT of the client port, for `conf`.</summary>
    public string ClientAddress { get; init; } = "127.0.0.1:2181";

    /// <summary>Gets the TLS client port for <c>conf</c>, or -1 if there is none.</summary>
    public int SecurePort { get; init; } = -1;

    /// <summary>HOST:PORT on which clients with TLS connect; empty if there is none.</summary>
    public string SecureAddress { get; init; } = "";

    /// <summary>For `conf`.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>
    /// Gets the function that turns user:password into user:BASE64. A flight recorder supplies the result as recorded input, so no password
    /// is recorded.
    /// </summary>
    public Func<string, string> Digest { get; init; } = PasswordDigest.Of;
}

/// <summary>The member's metrics that four-letter words report.</summary>
internal interface IMemberMetrics
{
    /// <summary>standalone, leader, follower or observer.</summary>
    string Mode { get; }

    /// <summary>Gets ZooKeeper's id of this member, which may differ from its member id.</summary>
    long ServerId { get; }

    ulong Term { get; }
    long UptimeMillis { get; }

    /// <summary>HOST:PORT on which clients connect, as it was bound.</summary>
    string ClientAddress { get; }

    /// <summary>Gets the disk space of the snapshots, including the space reserved for the next one.</summary>
    long SnapshotBytes { get; }
    long JournalBytes { get; }

    /// <summary>Adds keys, without the <c>zk_</c> prefix, and values for <c>mntr</c>.</summary>
    void AddTo(List<KeyValuePair<string, string>> lines);

    /// <summary>Adds the process's values for <c>mntr</c>. The flight recorder captures them, so only clients may cause a call.</summary>
    void AddProcess(List<KeyValuePair<string, string>> lines);

    /// <summary>Adds the ensemble settings that <c>conf</c> reports in addition to the members.</summary>
    void AddConfiguration(List<KeyValuePair<string, string>> lines);
}
