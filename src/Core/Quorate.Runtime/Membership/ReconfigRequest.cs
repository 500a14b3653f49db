namespace Quorate.Runtime.Membership;

/// <summary>The outcome of a reconfig. The numbers are sent between members.</summary>
internal enum ReconfigOutcome : byte
{
    Done = 0,

    /// <summary>The change was not proposed, and may be sent again.</summary>
    Busy = 1,

    /// <summary>The server's group replicas are moving to other members. The client repeats the removal later.</summary>
    Draining = 2,
    BadVersion = 3,
    Invalid = 4,
    NoQuorum = 5,
    Unsupported = 6,

    /// <summary>The change may or may not take effect.</summary>
    Unknown = 7,

    /// <summary>A part of the change is committed, and sending it again continues it. Release 0.3.0 takes this for Unknown.</summary>
    Partial = 8,
}

/// <summary>The result of a reconfig.</summary>
/// <param name="Configuration">The committed configuration, if the change or a part of it is done.</param>
/// <param name="Joiner">A connected server that gets its vote once it has caught up, if the change made one a participant.</param>
internal readonly record struct ReconfigResult(
    ReconfigOutcome Outcome,
    string Reason = "",
    ClusterConfiguration? Configuration = null,
    ReplicaId Joiner = default
);

/// <summary>The arguments of ZooKeeper's reconfig. The three lists are separated by commas, and the full list also by line breaks.</summary>
/// <param name="FromVersion">The version that the configuration must have, or -1 for any.</param>
/// <param name="NodeZxid">The stored mzxid of /zookeeper/config, which is ZooKeeper's last version after an import.</param>
internal sealed record ReconfigRequest(string Joining, string Leaving, string NewMembers, long FromVersion, long NodeZxid)
{
    /// <summary>Returns the version that clients see for the configuration at a log index.</summary>
    public static long VersionOf(ClusterConfiguration configuration, long index, long nodeZxid) =>
        configuration.HasServerLines ? Math.Max(configuration.Version.Base, nodeZxid) + configuration.Version.Changes : index;

    public static ReconfigRequest Read(ref ByteReader r) => new(r.Text(), r.Text(), r.Text(), r.Int64(), r.Int64());

    public void Write(ByteWriter w)
    {
        w.Text(Joining);
        w.Text(Leaving);
        w.Text(NewMembers);
        w.Int64(FromVersion);
        w.Int64(NodeZxid);
    }

    public override string ToString() =>
        NewMembers.Length > 0
            ? "members " + NewMembers.ReplaceLineEndings(",")
            : ((Joining.Length > 0 ? "add " + Joining : "") + (Leaving.Length > 0 ? " remove " + Leaving : "")).TrimStart();
}
