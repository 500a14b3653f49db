namespace Quorate.Runtime.Health;

/// <summary>The state of one replica of a group's partition, as its member reports it.</summary>
/// <param name="Directory">The directory id under which the replica votes.</param>
/// <param name="Leader">The leader that the replica follows while it serves clients, or none if it does not serve.</param>
/// <param name="IsCurrent">The replica serves, has applied the configuration that gives it its vote, and its disk keeps up.</param>
/// <param name="ConfigurationIndex">The log position of <paramref name="Configuration"/>.</param>
/// <param name="Configuration">The newest configuration that the replica knows.</param>
internal readonly record struct ReplicaReport(
    int Partition,
    ulong Directory,
    ReplicaId Leader,
    bool IsCurrent,
    long ConfigurationIndex,
    ClusterConfiguration Configuration
)
{
    /// <summary>Gets a value indicating whether a history conflict has stopped the replica (history.md §4).</summary>
    public bool IsStopped { get; init; }
}

/// <summary>
/// An immutable report about a member's groups (partitions.md §9.1): the state of its replicas, and the gossip groups in which it has
/// caught up.
/// </summary>
internal sealed class MemberReport
{
    private const int MinReplicaBytes = 26;
    private const int MinGossipBytes = 8;
    private readonly ReplicaReport[] _replicas;
    private readonly int[] _partitions; // separate, so that the search is vectorized
    private readonly (string Name, uint Epoch)[] _gossip;
    private readonly byte[] _bytes;

    private MemberReport(ReplicaReport[] replicas, (string Name, uint Epoch)[] gossip, byte[] bytes)
    {
        _replicas = replicas;
        _partitions = Array.ConvertAll(replicas, static r => r.Partition);
        _gossip = gossip;
        _bytes = bytes;
    }

    /// <summary>Gets the report of a member that holds nothing. It is not sent.</summary>
    public static MemberReport Empty { get; } = new([], [], []);

    /// <summary>Gets whether <see cref="Groups.IGossipGroups.HoldsUnsharedData"/> is true for any group.</summary>
    public bool HoldsUnsharedGossip { get; private init; }

    public ReadOnlySpan<byte> Bytes => _bytes;

    public static MemberReport Of(
        ReadOnlySpan<ReplicaReport> replicas,
        ReadOnlySpan<(string Name, uint Epoch)> gossip,
        bool holdsUnshared = false
    )
    {
        var w = new ByteWriter(256);
        w.Int32(replicas.Length);
        foreach (var replica in replicas)
        {
            w.Int32(replica.Partition);
            w.UInt64(replica.Directory);
            w.Byte(replica.Leader.Value);
            w.Bool(replica.IsCurrent);
            w.Int64(replica.ConfigurationIndex);
            w.Sized(replica.Configuration.Encode());
        }
        w.Int32(gossip.Length);
        foreach (var (name, epoch) in gossip)
        {
            w.Text(name);
            w.UInt32(epoch);
        }
        var all = replicas.ToArray();
        var stopped = Array.FindAll(all, static r => r.IsStopped);
        if (holdsUnshared || stopped.Length > 0)
            w.Bool(holdsUnshared);
        if (stopped.Length > 0)
            w.Int32(stopped.Length);
        foreach (var replica in stopped)
            w.Int32(replica.Partition);
        return new MemberReport(all, gossip.ToArray(), w.Written.ToArray()) { HoldsUnsharedGossip = holdsUnshared };
    }

    /// <summary>Decodes a report. Trailing bytes are ignored, so that a later release can add fields.</summary>
    /// <param name="previous">The sender's previous report, which is returned if nothing has changed.</param>
    /// <returns>The report, or <see langword="null"/> if the bytes are malformed.</returns>
    public static MemberReport? Decode(ReadOnlySpan<byte> bytes, MemberReport? previous)
    {
        if (previous is not null && bytes.SequenceEqual(previous.Bytes))
            return previous;
        var r = new ByteReader(bytes);
        var replicas = new ReplicaReport[r.Count(MinReplicaBytes)];
        for (int i = 0; i < replicas.Length; i++)
        {
            var partition = r.Int32();
            var directory = r.UInt64();
            var leader = new ReplicaId(r.Byte());
            var isCurrent = r.Bool();
            var index = r.Int64();
            if (ClusterConfiguration.Decode(r.Sized()) is not { VoterCount: <= Limits.MaxVoters } configuration)
                return null;
            replicas[i] = new ReplicaReport(partition, directory, leader, isCurrent, index, configuration);
        }
        var gossip = new (string, uint)[r.Count(MinGossipBytes)];
        for (int i = 0; i < gossip.Length; i++)
            gossip[i] = (r.Text(), r.UInt32());
        if (!r.Ok)
            return null;
        bool holdsUnshared = !r.AtEnd && r.Bool();
        MarkStopped(ref r, replicas);
        return new MemberReport(replicas, gossip, bytes.ToArray()) { HoldsUnsharedGossip = holdsUnshared };
    }

    private static void MarkStopped(ref ByteReader r, ReplicaReport[] replicas)
    {
        for (int left = r.AtEnd ? 0 : r.Count(sizeof(int)); left > 0; left--)
        {
            int partition = r.Int32();
            if (Array.FindIndex(replicas, replica => replica.Partition == partition) is >= 0 and var at)
                replicas[at] = replicas[at] with { IsStopped = true };
        }
    }

    /// <summary>Determines whether this report has exactly the specified content.</summary>
    public bool Has(ReadOnlySpan<ReplicaReport> replicas, ReadOnlySpan<(string Name, uint Epoch)> gossip, bool holdsUnshared) =>
        replicas.SequenceEqual(_replicas) && gossip.SequenceEqual(_gossip) && holdsUnshared == HoldsUnsharedGossip;

    public ReplicaReport? Find(int partition) => Array.IndexOf(_partitions, partition) is >= 0 and var i ? _replicas[i] : null;

    public bool HasCaughtUp(string group, uint epoch) => Array.IndexOf(_gossip, (group, epoch)) >= 0;
}
