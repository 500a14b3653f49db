using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>
/// What kind of partition stands at a member's root, and what belongs to that kind alone: one with sessions and a face
/// (<see cref="Sessions.SessionMember"/>), one of registers (<see cref="Registers.RegisterMember"/>), or a ring
/// (<see cref="Rings.RingMember"/>). <see cref="Member"/> has what they share, and calls this in the order of a turn.
/// </summary>
internal interface IMemberKind
{
    /// <summary>The root's replica; null before formation.</summary>
    ReplicaHost? Host { get; }

    /// <summary>What stands behind its core.</summary>
    IReplicaState State { get; }

    /// <summary>Clients are served.</summary>
    bool Serving { get; }

    /// <summary>Gets a value indicating whether everything beside the root has caught up since the start.</summary>
    bool HasCaughtUp => true;

    /// <summary>The members that count; none where that is not known.</summary>
    ClusterConfiguration Configuration { get; }

    /// <summary>The newest configuration that this member knows of, be it applied or not. Asked when there is a replica.</summary>
    ClusterConfiguration Newest { get; }

    /// <summary>The cluster id of members that know each other without being formed; 0: a list of members forms first.</summary>
    ulong UnformedCluster => 0;

    /// <summary>Why no member can be started with these options; null when one can.</summary>
    string? Refusal(MemberOptions options) => null;

    /// <summary>The newest configuration that the data directory of a formed member knows.</summary>
    ClusterConfiguration? Recorded(MemberStore store, FormedList? stored) => stored?.Configuration;

    /// <summary>
    /// Store and mesh are open, and nobody is dialled yet. Throws <see cref="StorageRefusal"/> when this is no directory for such a member.
    /// </summary>
    /// <param name="now">When.</param>
    /// <param name="member">Whose root it is.</param>
    /// <param name="stored">The list that the directory was formed with; null when it was not.</param>
    /// <param name="ownAddress">Where others dial this member.</param>
    void Open(Instant now, Member member, FormedList? stored, string ownAddress);

    /// <summary>The members are known: the replica begins.</summary>
    /// <param name="now">When.</param>
    /// <param name="host">The replica.</param>
    /// <param name="seed">Of what the core does by chance.</param>
    /// <param name="formed">What stands at index 0.</param>
    void Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed);

    /// <summary>Opens the ports of clients. Returns what the other members are told of this one.</summary>
    PeerFact Listen(ulong life) => new(life, "", 0);

    /// <summary>The start's last step.</summary>
    void Start(Instant now)
    {
        // Only some have more to begin.
    }

    /// <summary>Before anything is read in a turn. Called before formation, too.</summary>
    void BeginReading(Instant now)
    {
        // Only clients can be served too long.
    }

    /// <summary>After everything was read.</summary>
    void BeginTurn(Instant now)
    {
        // Most begin with Pump.
    }

    /// <summary>The turn of the replica, and of what depends on it.</summary>
    void Pump(Instant now);

    /// <summary>Clients whose time is over. Called before formation, too.</summary>
    void PumpClients(Instant now)
    {
        // Most have none that are connected here.
    }

    /// <summary>Monotone micros of the next thing that the replica has to do, or what depends on it.</summary>
    long NextWake => Host?.NextWake ?? Instant.Never;

    void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run);

    void OnLinkDown(Instant now, ReplicaId peer);

    /// <summary>A peer has said what it is and can do.</summary>
    void OnFacts(ReplicaId peer, in PeerFact fact)
    {
        // Most are told only what all members know.
    }

    /// <summary>A frame that is not the member's own. False when it cannot be read.</summary>
    bool OnFrame(Instant now, in Sender from, FrameKind kind, ReadOnlySpan<byte> body);

    /// <summary>A partition to which others send bodies; null: this member has none of that number.</summary>
    Partition? PartitionOf(int number) => null;

    /// <summary>Whether a peer may come with this directory (<see cref="IMeshHandler.Admits"/>).</summary>
    bool Admits(ReplicaId peer, ulong directory) => true;

    /// <summary>Begins to hand over what this member leads.</summary>
    void Retire(Instant now)
    {
        // Only some lead.
    }

    /// <summary>Nobody needs this member any more.</summary>
    bool Retired => true;

    /// <summary>The member stops: whoever waits for an answer hears that none comes. May be called again.</summary>
    void Stop();
}
