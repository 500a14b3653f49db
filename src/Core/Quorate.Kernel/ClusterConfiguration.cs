using System.ComponentModel;

namespace Quorate.Kernel;

/// <summary>Describes one member of a cluster configuration: its identity (storage.md §6), its address and how its vote counts.</summary>
/// <param name="Id">The member's id.</param>
/// <param name="Directory">The random id of the member's data directory, or 0 before the cluster is bootstrapped.</param>
/// <param name="Voter">Whether the member counts in quorums and may lead. Otherwise it is a learner.</param>
/// <param name="Address">The HOST:PORT address at which other members connect to it.</param>
/// <param name="Returning">
/// Whether it is a learner that was a voter under another directory id, and regains its vote automatically (storage.md §6.3).
/// </param>
/// <param name="Weight">The weight of its vote in weighted quorums. A member with weight 0 is never counted.</param>
/// <param name="Zone">The member's zone in hierarchical quorums.</param>
/// <param name="Key">The key that verifies its signatures in Byzantine fault-tolerant groups (pbft.md §17 H6).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfiguredMember(
    ReplicaId Id,
    ulong Directory,
    bool Voter,
    string Address,
    bool Returning = false,
    byte Weight = 1,
    byte Zone = 0,
    PublicKey Key = default
)
{
    /// <summary>Gets the member's ZooKeeper server line, if it has one. Use <see cref="ServerLine.Of"/> for its current role.</summary>
    internal ServerLine? Server { get; init; }
}

/// <summary>The version of a configuration's server lines.</summary>
/// <param name="Base">The version that clients saw before the configuration had server lines.</param>
/// <param name="Changes">The number of times that the lines have changed, starting at 1; 0 if there are no lines.</param>
internal readonly record struct EnsembleVersion(long Base, long Changes);

/// <summary>
/// How votes are counted (see Quorate.Protocols/Quorums). It is part of the configuration, because members that count differently could
/// reach conflicting decisions.
/// </summary>
internal enum QuorumKind : byte
{
    /// <summary>More than half of the voters.</summary>
    Majority,

    /// <summary>More than half of the weight.</summary>
    Weighted,

    /// <summary>More than half of the zones, and in each of those more than half of its weight (ZooKeeper's hierarchical quorums).</summary>
    Zones,

    /// <summary>Separate sizes for election and write quorums, whose sum exceeds the number of voters (Flexible Paxos).</summary>
    Flexible,

    /// <summary>Enough voters that any two quorums share a correct one, if fewer than a third are faulty (pbft.md §1).</summary>
    Byzantine,
}

/// <summary>The kind of quorum. <see cref="QuorumKind.Flexible"/> adds the sizes for elections (phase 1) and writes (phase 2).</summary>
internal readonly record struct QuorumRule(QuorumKind Kind, byte Election = 0, byte Write = 0);

/// <summary>
/// An immutable list of voters and learners, which is replicated as a log entry. <see cref="Outgoing"/> is reserved for the other half of a
/// joint configuration (Raft §6), and is currently empty.
/// </summary>
internal sealed class ClusterConfiguration
{
    /// <summary>Gets the empty configuration, which a replica has before bootstrap.</summary>
    public static ClusterConfiguration None { get; } = new([]);

    private const byte PlainFormat = 1;
    private const byte QuorumFormat = 2;
    private const byte KeyedFormat = 3;
    private const byte ServersFormat = 4;

    public ClusterConfiguration(
        IEnumerable<ConfiguredMember> members,
        IEnumerable<ConfiguredMember>? outgoing = null,
        QuorumRule rule = default
    )
    {
        Rule = rule;
        Members = [.. members.OrderBy(m => m.Id)];
        Outgoing = outgoing is null ? [] : [.. outgoing.OrderBy(m => m.Id)];
    }

    /// <summary>Gets the members, sorted by id. Ids are unique.</summary>
    public ConfiguredMember[] Members { get; }

    public ConfiguredMember[] Outgoing { get; }

    public QuorumRule Rule { get; }

    public EnsembleVersion Version { get; init; }

    /// <summary>Gets whether server lines are stored. Only the root has them, and they need <see cref="Since.Reconfig"/>.</summary>
    public bool HasServerLines => Version.Changes > 0;

    public int VoterCount => Members.Count(m => m.Voter);

    public ConfiguredMember? Find(ReplicaId id)
    {
        foreach (var m in Members)
            if (m.Id == id)
                return m;
        return null;
    }

    /// <summary>Determines whether the configuration lists the member with this directory id.</summary>
    public bool Names(ReplicaId id, ulong directory) => Find(id) is { } m && m.Directory == directory;

    /// <summary>
    /// Determines whether the member votes. A vote or acknowledgment counts only if both member and directory id match the receiver's
    /// configuration (storage.md §6.3).
    /// </summary>
    public bool IsVoter(ReplicaId id, ulong directory) => Find(id) is { Voter: true } m && m.Directory == directory;

    public ClusterConfiguration With(ConfiguredMember member) =>
        new(Members.Where(m => m.Id != member.Id).Append(member), Outgoing, Rule)
        {
            Version = HasServerLines && Find(member.Id) is { } old && ServerLine.Of(old) == ServerLine.Of(member) ? Version : NextVersion,
        };

    public ClusterConfiguration Without(ReplicaId id) => new(Members.Where(m => m.Id != id), Outgoing, Rule) { Version = NextVersion };

    /// <summary>Gets the version for a successor of this configuration that has different server lines.</summary>
    public EnsembleVersion NextVersion => HasServerLines ? Version with { Changes = Version.Changes + 1 } : default;

    public byte[] Encode()
    {
        // Unweighted majorities keep the original format.
        bool ruled = Rule != default || Members.Concat(Outgoing).Any(m => m.Weight != 1 || m.Zone != 0);
        bool keyed = Members.Concat(Outgoing).Any(m => !m.Key.IsNone);
        byte format =
            keyed ? KeyedFormat
            : HasServerLines ? ServersFormat
            : ruled ? QuorumFormat
            : PlainFormat;
        var w = new ByteWriter(64);
        w.Byte(format);
        if (format != PlainFormat)
        {
            w.Byte((byte)Rule.Kind);
            w.Byte(Rule.Election);
            w.Byte(Rule.Write);
        }
        Write(w, Members, format);
        Write(w, Outgoing, format);
        if (format == ServersFormat)
        {
            w.Int64(Version.Base);
            w.Int64(Version.Changes);
        }
        return w.Written.ToArray();
    }

    /// <summary>Decodes a configuration, or returns null if the bytes are malformed.</summary>
    public static ClusterConfiguration? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        byte format = r.Byte();
        if (format is not (PlainFormat or QuorumFormat or KeyedFormat or ServersFormat))
            return null;
        var rule = format != PlainFormat ? new QuorumRule((QuorumKind)r.Byte(), r.Byte(), r.Byte()) : default;
        var members = Read(ref r, format);
        var outgoing = Read(ref r, format);
        var version = format == ServersFormat ? new EnsembleVersion(r.Int64(), r.Int64()) : default;
        return r.Ok && r.AtEnd && rule.Kind <= QuorumKind.Byzantine
            ? new ClusterConfiguration(members, outgoing, rule) { Version = version }
            : null;
    }

    public override string ToString() => string.Join(",", Members.Select(m => $"{m.Id.Value}{(m.Voter ? "" : "(learner)")}={m.Address}"));

    private static void Write(ByteWriter w, ConfiguredMember[] members, byte format)
    {
        w.Int32(members.Length);
        foreach (var m in members)
        {
            w.Byte(m.Id.Value);
            w.UInt64(m.Directory);
            w.Byte((byte)((m.Voter ? 1 : 0) | (m.Returning ? 2 : 0)));
            w.Text(m.Address);
            if (format == PlainFormat)
                continue;
            w.Byte(m.Weight);
            w.Byte(m.Zone);
            if (format == KeyedFormat)
                w.Bytes(m.Key.ToBytes());
            if (format == ServersFormat)
                ServerLine.Write(w, m);
        }
    }

    private static ConfiguredMember[] Read(ref ByteReader r, byte format)
    {
        var members = new ConfiguredMember[r.Count(14)];
        for (int i = 0; i < members.Length; i++)
        {
            var id = new ReplicaId(r.Byte());
            ulong directory = r.UInt64();
            int flags = r.Byte();
            string address = r.Text();
            var member = new ConfiguredMember(id, directory, (flags & 1) != 0, address, (flags & 2) != 0);
            if (format != PlainFormat)
                member = member with { Weight = r.Byte(), Zone = r.Byte() };
            if (format == KeyedFormat && r.Bytes(PublicKey.Bytes) is { Length: PublicKey.Bytes } key)
                member = member with { Key = PublicKey.Of(key) };
            if (format == ServersFormat)
                member = member with { Server = ServerLine.Read(ref r, member) };
            members[i] = member;
        }
        return members;
    }
}
