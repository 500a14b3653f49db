using Quorate.Primitives.Convergent;
using Quorate.Runtime;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Storage;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Typed.Gossip;

/// <summary>Connects gossip groups to a member's links, its catalog and its data directory.</summary>
internal sealed class MemberGossipHost(Member member, ICatalog catalog) : IGossipHost
{
    private readonly GossipGroupFile _saved = member.Store.OpenGossipGroups();
    private long _version = -1;
    private bool _hasServed;

    public ReplicaId Self => member.Options.Self;

    public IRandomSource Seed => member.Seed;

    public IEventLog EventLog => member.Notes;
    public bool IsRemoved => member.Removed;

    /// <summary>
    /// A restarted member applies its log only when it has a quorum. Until its catalog is as new as the saved list, that list says which
    /// groups there are. A catalog that is still older when the member serves may have been cut back, so its groups are added.
    /// </summary>
    public IReadOnlyList<(string Name, uint Epoch)>? TakeChangedGroups()
    {
        bool beginsToServe = !_hasServed && member.Sessions.Serving;
        if (_version == catalog.Version && !beginsToServe)
            return null;
        _version = catalog.Version;
        _hasServed = _hasServed || beginsToServe;
        (string Name, uint Epoch)[] listed =
        [
            .. catalog.Groups.Where(static g => g.Protocol == GroupRow.Gossip).Select(static g => (g.Name, g.Epoch)),
        ];
        if (_version < _saved.CatalogVersion)
            return _hasServed ? [.. _saved.Groups.UnionBy(listed, static g => g.Name, StringComparer.OrdinalIgnoreCase)] : _saved.Groups;
        if (!listed.SequenceEqual(_saved.Groups))
            _saved.Save(_version, listed);
        return listed;
    }

    /// <summary>Until the log is applied, its last configuration is newer than the applied one.</summary>
    public void ListPeers(List<GossipPeer> into)
    {
        var configuration =
            member.Host?.Recorded is { } logged && logged.Index > member.Sessions.ConfigurationIndex
                ? logged.Configuration
                : member.Sessions.Configuration;
        foreach (var m in configuration.Members)
            if (m.Id != Self && member.Mesh.IsUp(m.Id))
                into.Add(new GossipPeer(m.Id.Value, IsLegacy: !member.Facts.Has(m.Id, MemberFeatures.Of(Since.GossipPullRounds))));
    }

    public bool IsBusy(byte peer) => member.Mesh.IsBusy(new ReplicaId(peer));

    public void Send(byte peer, string group, uint epoch, ReadOnlySpan<byte> message)
    {
        var to = new ReplicaId(peer);
        if (member.Mesh.Begin(to, FrameKind.Convergent) is not { } w)
            return;
        w.Text(group);
        w.UInt32(epoch);
        w.Bytes(message);
        member.Mesh.EndPaced(to, keepsOrder: true);
    }
}
