using System.ComponentModel;
using Quorate.Protocols.Totem;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Replica;
using Quorate.Transport;

namespace Quorate.Runtime.Rings;

/// <summary>
/// Hosts a member of a standalone Totem ring (totem.md §17 H8), which orders messages and configurations in every component of a
/// partitioned network. It has no bootstrap, voters, sessions or stored state, and any listed member may send.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RingMember : IMemberKind
{
    /// <summary>The fixed cluster id of rings. It makes the link handshake refuse members of formed clusters.</summary>
    private const ulong Cluster = 0x4D45_544F_5452_4E47;

    private Member? _member;
    private ReplicaHost? _host;
    private RingDeliveries? _deliveries;
    private bool _mismatchLogged;

    internal RingDeliveries Deliveries => _deliveries!;

    ReplicaHost? IMemberKind.Host => _host;
    IReplicaState IMemberKind.State => Deliveries;
    ulong IMemberKind.UnformedCluster => Cluster;
    ClusterConfiguration IMemberKind.Configuration => ClusterConfiguration.None;
    ClusterConfiguration IMemberKind.Newest => ClusterConfiguration.None;

    /// <summary>Gets a value indicating whether the member is on an operational ring, even alone.</summary>
    bool IMemberKind.Serving => _host is { Core: AgreedCore { Ring.State.Phase: RingPhase.Operational } };

    void IMemberKind.Open(Instant now, Member member, BootstrapRecord? stored, string ownAddress) =>
        (_member, _deliveries) = (member, new RingDeliveries(member.Options.Self));

    void IMemberKind.Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed)
    {
        _host = host;
        host.Start(now, _member!.Options.Self, seed, formed);
    }

    void IMemberKind.Poll(Instant now) => _host!.Poll(now);

    void IMemberKind.OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run) => _host?.OnLinkUp(now, peer, directory, run);

    void IMemberKind.OnLinkDown(Instant now, ReplicaId peer) => _host?.OnLinkDown(now, peer);

    bool IMemberKind.OnFrame(Instant now, in Sender from, FrameKind kind, ReadOnlySpan<byte> body)
    {
        if (kind == FrameKind.Protocol)
            return _host is null || _host.OnFrame(now, from, body);
        if (kind == FrameKind.Formation && !_mismatchLogged)
        {
            _mismatchLogged = true;
            _member!.Notes.Log(
                LogEvent.Waiting,
                Severity.Warning,
                $"member {from.Id.Value} is trying to form a cluster because it was started without "
                    + "--totem agreed; this member ignores the attempt"
            );
        }
        return true;
    }

    void IMemberKind.Stop()
    {
        // Callers see the process stop. Their messages may still be delivered at other members.
    }
}
