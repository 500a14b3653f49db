using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.Pbft;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Protocols.Raft;
using Quorate.Protocols.Totem;
using Quorate.Protocols.Zab;
using Quorate.Wire;

namespace Quorate.Runtime;

/// <summary>What a member tells its protocol: the same for all, but for what names one.</summary>
internal sealed record AgreementOptions
{
    private readonly long _heartbeatMicros;

    /// <summary>How long a member may serve after it sent what a proof echoes (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>
    /// Silence of the leader after which another one is elected, where somebody leads. Heartbeats and the random part keep their proportion
    /// to it.
    /// </summary>
    public long ElectionTimeoutMicros { get; init; } = Limits.ElectionTimeoutMicros;

    internal long HeartbeatMicros
    {
        get => _heartbeatMicros > 0 ? _heartbeatMicros : Limits.HeartbeatMicros * ElectionTimeoutMicros / Limits.ElectionTimeoutMicros;
        init => _heartbeatMicros = value;
    }

    /// <summary>
    /// So often a leader beats in whose partition nothing happens (partitions.md §2). A member serves by a proof that is two or three
    /// heartbeats old when it comes, and that must last until the next leader's first one, or clients are hung up at each election.
    /// </summary>
    internal long IdleBeatMicros => Math.Min(2 * Limits.HeartbeatMicros, ServeWithoutLeaderMicros / 12);

    /// <summary>0: sessions are so short that the root's leader must beat as often when it is idle.</summary>
    internal long RootsGridMicros => IdleBeatMicros < 2 * Limits.HeartbeatMicros ? 0 : IdleBeatMicros;

    internal long ElectionSpreadMicros => Limits.ElectionSpreadMicros * ElectionTimeoutMicros / Limits.ElectionTimeoutMicros;

    /// <summary>The partition's number: it says who stands first for a leader that is gone (partitions.md §6).</summary>
    public int Rotation { get; init; }

    /// <summary>What was durable is there after a restart. Not at storage level memory.</summary>
    public bool Keeps { get; init; } = true;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;

    /// <summary>Gets the bytes of entries that a leader sends to one follower before that has stored any of them.</summary>
    public long InflightBytes { get; init; } = Limits.MaxInflightBytes;

    internal int AppendBytes => (int)Math.Min(Limits.MaxAppendBytes, InflightBytes / 4);

    /// <summary>PBFT: slots from one checkpoint to the next; the same at every member, for ever.</summary>
    public int CheckpointEvery { get; init; } = Limits.PbftCheckpointEvery;

    /// <summary>PBFT: bytes of log that make a snapshot begin, where the state is not larger; the same at every member, for ever.</summary>
    public long SnapshotBytes { get; init; } = Limits.SnapshotDueBytes;

    /// <summary>PBFT: what the group was formed with.</summary>
    public Signatures.GroupRules Rules { get; init; } = new();

    /// <summary>ZAB: which election finds a leader, and how long a quorum's proposal must stay the best.</summary>
    public ElectionKind Election { get; init; } = ElectionKind.Fast;
    public long ElectionWaitMicros { get; init; } = new ElectionOptions().WaitMicros;
}

/// <summary>How the members of a group agree: everything that the host must know to serve the tree over it.</summary>
/// <param name="Name">In settings, in the list that a directory was formed with, and on pages.</param>
/// <param name="MakeCore">A fresh core for each start.</param>
/// <param name="MakeCodec">The bytes of its messages.</param>
/// <param name="CountsByRule">Its quorums are those of the configuration's rule; else majorities of equal votes.</param>
/// <param name="EntriesAreVotes">What the journal must know of it (<see cref="Quorate.Storage.StorageOptions.EntriesAreVotes"/>).</param>
/// <param name="Keyed">
/// Its members sign what they say: it is formed from a keys file (<see cref="Signatures.KeyedGroup"/>) and needs the door of signatures.
/// Its quorums are <see cref="QuorumKind.Byzantine"/>.
/// </param>
internal sealed record GroupProtocol(string Name, Func<IProtocolCore> MakeCore, Func<IProtocolCodec> MakeCodec, bool CountsByRule = false,
    bool EntriesAreVotes = false, bool Keyed = false)
{
    private static readonly Func<AgreementOptions, GroupProtocol>[] s_all =
    [
        o => Raft(new RaftOptions
        {
            MaxInflightBytes = o.InflightBytes, MaxAppendBytes = o.AppendBytes,
            HeartbeatMicros = o.HeartbeatMicros, ElectionTimeoutMicros = o.ElectionTimeoutMicros,
            ElectionSpreadMicros = o.ElectionSpreadMicros, Rotation = o.Rotation,
            ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros, MaxEntryBytes = o.MaxEntryBytes, TrailingBytes = o.TrailingBytes,
        }),
        o => MultiPaxos(new MultiPaxosOptions
        {
            MaxInflightBytes = o.InflightBytes, MaxAppendBytes = o.AppendBytes,
            HeartbeatMicros = o.HeartbeatMicros, ElectionTimeoutMicros = o.ElectionTimeoutMicros,
            ElectionSpreadMicros = o.ElectionSpreadMicros, Rotation = o.Rotation,
            FetchMicros = o.ElectionTimeoutMicros,
            ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros, MaxEntryBytes = o.MaxEntryBytes, TrailingBytes = o.TrailingBytes,
        }),
        o => Zab(new ZabOptions
        {
            MaxInflightBytes = o.InflightBytes, MaxProposeBytes = o.AppendBytes,
            HeartbeatMicros = o.HeartbeatMicros, SilenceMicros = o.ElectionTimeoutMicros,
            ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros, MaxEntryBytes = o.MaxEntryBytes, TrailingBytes = o.TrailingBytes,
            Election = o.Election, Elections = new ElectionOptions { WaitMicros = o.ElectionWaitMicros },
        }),
        o => Totem(new TotemOptions
        {
            ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros, MaxEntryBytes = o.MaxEntryBytes, TrailingBytes = o.TrailingBytes,
        }),
        o => Pbft(new PbftOptions
        {
            ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros, TrailingBytes = o.TrailingBytes, CheckpointEvery = o.CheckpointEvery,
            Window = 2 * o.CheckpointEvery, SnapshotBytes = o.SnapshotBytes,
            RotateEvery = o.Rules.RotateEvery, FastReads = o.Rules.FastReads,
            MaxEnvelopeBytes = o.MaxEntryBytes - Limits.PbftProofBytes,
            MaxBatchBytes = Math.Min(Limits.PbftMaxBatchBytes, o.MaxEntryBytes - Limits.PbftProofBytes),
        }),
    ];

    /// <summary>Those that keep ZooKeeper's tree, as a user says them.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. s_all.Select(p => p(new AgreementOptions()).Name)];

    /// <summary>Null when no protocol of this name keeps a tree.</summary>
    public static GroupProtocol? Find(string name, AgreementOptions options) =>
        s_all.Select(p => p(options)).FirstOrDefault(p => p.Name == name);

    /// <summary>For a group's partition. A root needs a protocol that decides by itself who leads.</summary>
    public static GroupProtocol? FindForGroup(string name, AgreementOptions options) => name != GroupRow.PrimaryBackup ? Find(name, options)
        : new GroupProtocol(name, () => new PrimaryBackupCore(new PrimaryBackupOptions
        {
            ServeWithoutLeaderMicros = options.ServeWithoutLeaderMicros, MaxEntryBytes = options.MaxEntryBytes,
            TrailingBytes = options.TrailingBytes, Keeps = options.Keeps,
            MaxInflightBytes = options.InflightBytes, MaxAppendBytes = options.AppendBytes,
        }), () => new PrimaryBackupCodec());

    public static GroupProtocol Raft(RaftOptions options) =>
        new(Bootstrap.FormedList.Raft, () => new RaftCore(options), () => new RaftCodec());

    public static GroupProtocol MultiPaxos(MultiPaxosOptions options) =>
        new("multi-paxos", () => new MultiPaxosCore(options), () => new MultiPaxosCodec(), CountsByRule: true, EntriesAreVotes: true);

    public static GroupProtocol Zab(ZabOptions options) => new("zab", () => new ZabCore(options), () => new ZabCodec(), CountsByRule: true);

    /// <summary>Of a group of registers: it keeps no tree.</summary>
    public static GroupProtocol CasPaxos(CasPaxosOptions options) =>
        new(Registers.RegisterMember.Protocol, () => new CasPaxosCore(options), () => new CasPaxosCodec());

    /// <summary>Of a ring alone, which keeps nothing.</summary>
    public static GroupProtocol Ring(TotemOptions options) => new("totem", () => new AgreedCore(options), () => new TotemCodec());

    public static GroupProtocol Totem(TotemOptions options) => new("totem", () => new TotemCore(options), () => new TotemCodec());

    /// <summary>Bytes of an envelope beside its commands, signature and lengths included.</summary>
    public const int EnvelopeBytes = 256;

    public static GroupProtocol Pbft(PbftOptions options) => new("pbft", () => new PbftCore(options), () => new PbftCodec(), Keyed: true);

    /// <summary>Members that a group needs to bear the loss of one, or a liar where some may lie.</summary>
    public int MembersForOne => Keyed ? Signatures.KeyedGroup.LeastMembers : 3;

    /// <summary>Bytes of a journal's entry that are not the command's.</summary>
    public int ProofBytes => Keyed ? Limits.PbftProofBytes + EnvelopeBytes : 0;
}
