using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Protocols.Raft;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Simulation;
using Quorate.Storage;
using Quorate.Typed.Backup;
using Quorate.Typed.Gossip;
using Quorate.Wire;
using Quorate.ZooKeeper;

namespace Quorate.Typed.Tests.Support;

/// <summary>Runs a cluster of <see cref="TypedMember"/> instances on one in-memory network.</summary>
internal sealed class TypedCluster
{
    public TypedCluster(
        int members = 1,
        ServingLimits? limits = null,
        byte old = 0,
        int recentBytes = 64 * 1024,
        AccessGate? gate = null,
        bool watchesPeers = false,
        long interestMillis = 70 * 60 * 1000,
        long turnWork = Limits.TurnWork,
        TestRelease? release = null
    )
    {
        var storeLimits = new RowStoreLimits
        {
            HistoryBytes = recentBytes,
            HistorySegmentBytes = recentBytes / 16,
            InterestMillis = interestMillis,
        };
        for (byte id = 1; id <= members; id++)
            Members.Add(
                new TypedMember(
                    Network,
                    id,
                    members,
                    limits ?? new ServingLimits(),
                    id != old,
                    storeLimits,
                    gate,
                    watchesPeers,
                    turnWork,
                    release
                )
            );
        Network.Until(() => Members.TrueForAll(m => m.Member.Formed && m.Member.Sessions.Serving));
    }

    public InMemoryNetwork Network { get; } = new();
    public List<TypedMember> Members { get; } = [];
    public TypedMember this[int id] => Members[id - 1];

    public TypedMember Leader => Members.Find(m => m.Alive && m.Member.Sessions.Leading)!;

    public TypedMember Follower => Members.Find(m => m.Alive && !m.Member.Sessions.Leading)!;

    private int _endpoints;

    /// <summary>Kills a member, and starts an empty one of a release in its place.</summary>
    public TypedMember Replace(int id, TestRelease release)
    {
        this[id].Kill();
        Network.Run(1);
        return Members[id - 1] = new(Network, (byte)id, Members.Count, this[id].Limits, true, new RowStoreLimits(), null, release: release);
    }

    public RawClient Dial(TypedMember at) => new(Network, Network.Open($"c{++_endpoints}:1"), at);

    /// <summary>Connects a client with a new session.</summary>
    public RawClient Connect(TypedMember? at = null, int timeoutMillis = 10_000)
    {
        var client = Dial(at ?? this[1]);
        client.Hello(timeoutMillis: timeoutMillis);
        Assert.Equal(HandshakeResult.Welcome, client.AwaitWelcome());
        return client;
    }
}
