using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.Pbft;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Protocols.Raft;
using Quorate.Protocols.Totem;
using Quorate.Protocols.Zab;
using Quorate.Wire;

namespace Quorate.Runtime;

/// <summary>
/// The consensus settings that a member passes to its protocol. They apply to every protocol unless a property names one.
/// </summary>
internal sealed record AgreementOptions
{
    private readonly long _heartbeatMicros;

    /// <summary>Gets how long a member may serve after sending a message that the leader has echoed (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>
    /// Gets how long the leader may be silent before an election starts. The heartbeat interval and the random spread scale with it.
    /// </summary>
    public long ElectionTimeoutMicros { get; init; } = Limits.ElectionTimeoutMicros;

    internal long HeartbeatMicros
    {
        get => _heartbeatMicros > 0 ? _heartbeatMicros : Limits.HeartbeatMicros * ElectionTimeoutMicros / Limits.ElectionTimeoutMicros;
        init => _heartbeatMicros = value;
    }

    /// <summary>
    /// Gets the heartbeat interval of an idle partition (partitions.md §2). A proof is two or three heartbeats old when it arrives, and
    /// must last until the next leader's first proof. Otherwise every election would disconnect the clients.
    /// </summary>
    internal long IdleHeartbeatMicros => Math.Min(2 * Limits.HeartbeatMicros, ServeWithoutLeaderMicros / 12);

    /// <summary>Gets the grid of the root's timers, or 0 if sessions are too short to allow slower idle heartbeats.</summary>
    internal long RootsGridMicros => IdleHeartbeatMicros < 2 * Limits.HeartbeatMicros ? 0 : IdleHeartbeatMicros;

    internal long ElectionSpreadMicros => Limits.ElectionSpreadMicros * ElectionTimeoutMicros / Limits.ElectionTimeoutMicros;

    /// <summary>Gets the partition number, which determines the first candidate after the leader fails (partitions.md §6).</summary>
    public int Rotation { get; init; }

    /// <summary>Gets a value indicating whether durable writes survive a restart. It is false at storage level memory.</summary>
    public bool IsDurable { get; init; } = true;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;

    /// <summary>Gets the bytes of entries that a leader sends to one follower before that has stored any of them.</summary>
    public long InflightBytes { get; init; } = Limits.MaxInflightBytes;

    internal int AppendBytes => (int)Math.Min(Limits.MaxAppendBytes, InflightBytes / 4);

    /// <summary>Gets the number of slots between PBFT checkpoints. It must be the same at every member and never change.</summary>
    public int CheckpointEvery { get; init; } = Limits.PbftCheckpointEvery;

    /// <summary>
    /// Gets the log size that starts a PBFT snapshot, unless the state is larger. It must be the same at every member and never change.
    /// </summary>
    public long SnapshotBytes { get; init; } = Limits.SnapshotDueBytes;

    /// <summary>Gets the rules that a PBFT group was formed with.</summary>
    public Signatures.GroupRules Rules { get; init; } = new();

    /// <summary>Gets the election algorithm of ZAB.</summary>
    public ElectionKind Election { get; init; } = ElectionKind.Fast;
    public long ElectionWaitMicros { get; init; } = new ElectionOptions().WaitMicros;
}

/// <summary>Describes a consensus protocol to the host that runs it.</summary>
/// <param name="Name">The name in settings, in the bootstrap record and in status output.</param>
/// <param name="MakeCore">Creates a new core at each start.</param>
/// <param name="MakeCodec">Creates the codec for its messages.</param>
/// <param name="CountsByRule">Whether quorums follow the configuration's rule instead of simple majorities.</param>
/// <param name="EntriesAreVotes">See <see cref="Quorate.Storage.StorageOptions.EntriesAreVotes"/>.</param>
/// <param name="Keyed">Whether members sign their messages. Such a group is formed from a keys file (<see cref="Signatures.KeyedGroup"/>)
/// and uses <see cref="QuorumKind.Byzantine"/> quorums.</param>
internal sealed record GroupProtocol(
    string Name,
    Func<IProtocolCore> MakeCore,
    Func<IProtocolCodec> MakeCodec,
    bool CountsByRule = false,
    bool EntriesAreVotes = false,
    bool Keyed = false
)
{
    private static readonly Func<AgreementOptions, GroupProtocol>[] s_all =
    [
        o =>
            Raft(
                new RaftOptions
                {
                    MaxInflightBytes = o.InflightBytes,
                    MaxAppendBytes = o.AppendBytes,
                    HeartbeatMicros = o.HeartbeatMicros,
                    ElectionTimeoutMicros = o.ElectionTimeoutMicros,
                    ElectionSpreadMicros = o.ElectionSpreadMicros,
                    Rotation = o.Rotation,
                    ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros,
                    MaxEntryBytes = o.MaxEntryBytes,
                    TrailingBytes = o.TrailingBytes,
                }
            ),
        o =>
            MultiPaxos(
                new MultiPaxosOptions
                {
                    MaxInflightBytes = o.InflightBytes,
                    MaxAppendBytes = o.AppendBytes,
                    HeartbeatMicros = o.HeartbeatMicros,
                    ElectionTimeoutMicros = o.ElectionTimeoutMicros,
                    ElectionSpreadMicros = o.ElectionSpreadMicros,
                    Rotation = o.Rotation,
                    FetchMicros = o.ElectionTimeoutMicros,
                    ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros,
                    MaxEntryBytes = o.MaxEntryBytes,
                    TrailingBytes = o.TrailingBytes,
                }
            ),
        o =>
            Zab(
                new ZabOptions
                {
                    MaxInflightBytes = o.InflightBytes,
                    MaxAppendBytes = o.AppendBytes,
                    HeartbeatMicros = o.HeartbeatMicros,
                    SilenceMicros = o.ElectionTimeoutMicros,
                    ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros,
                    MaxEntryBytes = o.MaxEntryBytes,
                    TrailingBytes = o.TrailingBytes,
                    Election = o.Election,
                    Elections = new ElectionOptions { WaitMicros = o.ElectionWaitMicros },
                }
            ),
        o =>
            Totem(
                new TotemOptions
                {
                    ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros,
                    MaxEntryBytes = o.MaxEntryBytes,
                    TrailingBytes = o.TrailingBytes,
                }
            ),
        o =>
            Pbft(
                new PbftOptions
                {
                    ServeWithoutLeaderMicros = o.ServeWithoutLeaderMicros,
                    TrailingBytes = o.TrailingBytes,
                    CheckpointEvery = o.CheckpointEvery,
                    Window = 2 * o.CheckpointEvery,
                    SnapshotBytes = o.SnapshotBytes,
                    RotateEvery = o.Rules.RotateEvery,
                    FastReads = o.Rules.FastReads,
                    MaxEnvelopeBytes = o.MaxEntryBytes - Limits.PbftProofBytes,
                    MaxBatchBytes = Math.Min(Limits.PbftMaxBatchBytes, o.MaxEntryBytes - Limits.PbftProofBytes),
                }
            ),
    ];

    /// <summary>Gets the names of the protocols that can replicate the ZooKeeper tree.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. s_all.Select(p => p(new AgreementOptions()).Name)];

    /// <summary>Finds a protocol in <see cref="Names"/>, or returns <see langword="null"/>.</summary>
    public static GroupProtocol? Find(string name, AgreementOptions options) =>
        s_all.Select(p => p(options)).FirstOrDefault(p => p.Name == name);

    /// <summary>Finds a protocol for a group's partition. This includes primary-backup, which cannot elect the leader of a root.</summary>
    public static GroupProtocol? FindForGroup(string name, AgreementOptions options) =>
        name != GroupRow.PrimaryBackup
            ? Find(name, options)
            : new GroupProtocol(
                name,
                () =>
                    new PrimaryBackupCore(
                        new PrimaryBackupOptions
                        {
                            ServeWithoutLeaderMicros = options.ServeWithoutLeaderMicros,
                            MaxEntryBytes = options.MaxEntryBytes,
                            TrailingBytes = options.TrailingBytes,
                            IsDurable = options.IsDurable,
                            MaxInflightBytes = options.InflightBytes,
                            MaxAppendBytes = options.AppendBytes,
                        }
                    ),
                () => new PrimaryBackupCodec(options.MaxEntryBytes)
            );

    public static GroupProtocol Raft(RaftOptions options) =>
        new(Bootstrap.BootstrapRecord.Raft, () => new RaftCore(options), () => new RaftCodec(options.MaxEntryBytes));

    public static GroupProtocol MultiPaxos(MultiPaxosOptions options) =>
        new(
            "multi-paxos",
            () => new MultiPaxosCore(options),
            () => new MultiPaxosCodec(options.MaxEntryBytes),
            CountsByRule: true,
            EntriesAreVotes: true
        );

    public static GroupProtocol Zab(ZabOptions options) =>
        new("zab", () => new ZabCore(options), () => new ZabCodec(options.MaxEntryBytes), CountsByRule: true);

    /// <summary>Creates the protocol of a register group.</summary>
    public static GroupProtocol CasPaxos(CasPaxosOptions options) =>
        new(Registers.RegisterMember.Protocol, () => new CasPaxosCore(options), () => new CasPaxosCodec());

    /// <summary>Creates the protocol of a standalone ring, which stores nothing.</summary>
    public static GroupProtocol Ring(TotemOptions options) => new("totem", () => new AgreedCore(options), () => new TotemCodec());

    public static GroupProtocol Totem(TotemOptions options) =>
        new("totem", () => new TotemCore(options), () => new TotemCodec(options.MaxEntryBytes));

    /// <summary>The overhead of an envelope, including its signature and length fields.</summary>
    public const int EnvelopeBytes = 256;

    public static GroupProtocol Pbft(PbftOptions options) => new("pbft", () => new PbftCore(options), () => new PbftCodec(), Keyed: true);

    /// <summary>Gets the number of members needed to tolerate one failure, or one Byzantine member in a keyed group.</summary>
    public int MinMembersForOneFault => Keyed ? Signatures.KeyedGroup.LeastMembers : 3;

    /// <summary>Gets the overhead of a journal entry beyond its command.</summary>
    public int ProofBytes => Keyed ? Limits.PbftProofBytes + EnvelopeBytes : 0;
}
