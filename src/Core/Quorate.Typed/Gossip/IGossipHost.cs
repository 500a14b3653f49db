using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>Provides gossip groups with the services of their member. The simulator has its own implementation.</summary>
internal interface IGossipHost
{
    ReplicaId Self { get; }

    IRandomSource Seed { get; }

    IEventLog EventLog { get; }

    /// <summary>Gets whether the member knows that it was removed from the cluster. The other members then send it no changes.</summary>
    bool IsRemoved => false;

    /// <summary>Returns all gossip groups if they may have changed since the last call, and otherwise null.</summary>
    IReadOnlyList<(string Name, uint Epoch)>? TakeChangedGroups();

    /// <summary>Adds the other members whose links are up, ordered by id.</summary>
    void ListPeers(List<GossipPeer> into);

    /// <summary>Returns whether the peer has not yet read what it was sent.</summary>
    bool IsBusy(byte peer);

    /// <summary>Sends a frame of the group's name, its epoch and the message. The frame may be lost.</summary>
    void Send(byte peer, string group, uint epoch, ReadOnlySpan<byte> message);
}
