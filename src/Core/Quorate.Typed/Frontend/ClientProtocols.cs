using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Backup;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Assembles the protocols of the client port, for real members, the simulator and the tests alike.</summary>
/// <param name="member">The member that owns the port.</param>
/// <param name="root">The frontend for the typed clients of the root. The other protocols use its access rules and resources.</param>
internal sealed class ClientProtocols(Member member, TypedFrontend root)
{
    public BackupFrontend Backups { get; } = new(member, root.Gate, root.Shares);

    /// <summary>Gets whether a connection can carry several sessions. Only a test that imitates an older member clears it.</summary>
    public bool Multiplexes { get; init; } = true;

    public int ChannelWindowBytes { get; init; } = Limits.ChannelWindowBytes;

    public ClientPort CreatePort(IFrontend zooKeeper, ISessions sessions)
    {
        List<(byte[], IFrontend)> others =
        [
            ([.. TypedFrames.Magic], root),
            ([.. HttpAddressPort.Magic], new HttpAddressPort(member)),
            ([.. TypedFrames.PartitionMagic], new PartitionPort(member)),
            ([.. BackupWire.Magic], Backups),
            ([.. GossipWire.Magic], new GossipFrontend(member, root.Gate, root.Shares)),
        ];
        if (Multiplexes)
            others.Add(
                ([.. TypedFrames.MultiplexMagic], new MultiplexPort(member, root, root.Shares) { WindowBytes = ChannelWindowBytes })
            );
        return new ClientPort(zooKeeper, sessions, [.. others]);
    }
}
