using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Notifies members that they have been removed (storage.md §6.4). The protocol's own notice is a single frame; if it is lost, the removed
/// member campaigns forever. Each member therefore keeps dialing a removed member for a while and sends it the index of the removal. An
/// unlisted member that connects later is notified too.
/// </summary>
internal sealed class RemovalNotifier(SessionHost sessions, Mesh mesh, IEventLog eventLog)
{
    private const long NotifyIntervalMicros = 1_000_000;
    private const long DialMicros = 60_000_000;

    private readonly List<(ConfiguredMember Member, long Until)> _removed = [];
    private readonly bool[] _up = new bool[256];
    private ClusterConfiguration _known = ClusterConfiguration.None;
    private long _knownIndex = -1;
    private long _removedAt;
    private long _next;
    private bool _needsCheck;

    /// <summary>Gets the highest index at which a serving peer reported this member as removed, or 0.</summary>
    public long RemovedAt => _removedAt;

    /// <summary>
    /// Gets the index of the configuration that has admitted a managed member, which reports its removal itself. A lagging peer may know only
    /// an older one.
    /// </summary>
    public long? AdmittedAt { get; init; }

    /// <summary>Gets the recently removed members, which are still dialed so that they can be notified.</summary>
    public IReadOnlyList<(ConfiguredMember Member, long Until)> RecentlyRemoved => _removed;

    public long NextWake => _needsCheck || _removed.Count > 0 ? _next : Instant.Never;

    public void OnLinkUp(ReplicaId peer)
    {
        _up[peer.Value] = true;
        _needsCheck = true;
    }

    public void OnLinkDown(ReplicaId peer) => _up[peer.Value] = false;

    /// <summary>Sends the notices that are due. Returns true if the set of members to dial may have changed.</summary>
    public bool Poll(Instant now)
    {
        bool changed = TrackRemovals(now);
        if (now.Micros < _next)
            return changed;
        _next = now.Micros + NotifyIntervalMicros;
        changed |= ExpireRemoved(now);
        _needsCheck = false;
        for (byte id = 1; id < 255; id++)
        {
            if (!_up[id] || sessions.Configuration.Find(new ReplicaId(id)) is not null)
                continue;
            _needsCheck = true;
            Notify(new ReplicaId(id));
        }
        return changed;
    }

    private bool ExpireRemoved(Instant now) =>
        _removed.RemoveAll(g => now.Micros >= g.Until || sessions.Configuration.Find(g.Member.Id) is not null) > 0;

    private bool TrackRemovals(Instant now)
    {
        if (sessions.ConfigurationIndex == _knownIndex)
            return false;
        int before = _removed.Count;
        foreach (var m in _known.Members)
            if (m.Id != sessions.Self && sessions.Configuration.Find(m.Id) is null)
                _removed.Add((m, now.Micros + DialMicros));
        _known = sessions.Configuration;
        _knownIndex = sessions.ConfigurationIndex;
        if (_removed.Count > before)
            _next = now.Micros;
        _needsCheck = true;
        return true;
    }

    /// <summary>Notifies a peer, but only while serving: a lagging member may not know yet that the peer was added.</summary>
    private void Notify(ReplicaId peer)
    {
        if (!sessions.Serving || sessions.ConfigurationIndex == 0 || sessions.Configuration.Find(peer) is not null)
            return;
        var w = mesh.Begin(peer, FrameKind.Formation);
        if (w is null)
            return;
        w.Byte((byte)Bootstrap.BootstrapFrame.Removed);
        w.Int64(sessions.ConfigurationIndex);
        mesh.End(peer);
    }

    /// <summary>Handles a removal notice, and logs the first one that is not older than the applied configuration.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        r.Byte();
        long index = r.Int64();
        if (r.Failed)
            return false;
        if (index < sessions.ConfigurationIndex || index <= Math.Max(_removedAt, AdmittedAt ?? 0))
            return true;
        bool first = _removedAt == 0;
        _removedAt = index;
        if (first && AdmittedAt is null)
            eventLog.Log(
                LogEvent.Removed,
                Severity.Error,
                $"this member was removed from the cluster: member {from.Id.Value} reports that the "
                    + $"configuration at index {index} does not list member {sessions.Self.Value}. This member no longer serves "
                    + "clients; stop it, or add it again"
            );
        return true;
    }
}
