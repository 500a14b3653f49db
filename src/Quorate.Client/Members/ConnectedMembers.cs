using System.Globalization;
using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Queries the membership table of the connected member.</summary>
internal sealed class ConnectedMembers(ConnectedClient client) : QuorateMembers
{
    private PartitionClient Root => client.DefaultGroup.PartitionOf(client.Name);

    public override async Task<IReadOnlyList<QuoratePeer>> ListAsync(CancellationToken cancellationToken = default)
    {
        var update = await Root.WithTimeoutAsync("", token => AskAsync(0, 0, token), cancellationToken).ConfigureAwait(false);
        return
        [
            .. update
                .Peers.OrderBy(static l => !l.IsMember)
                .ThenBy(static l => l.Name, StringComparer.Ordinal)
                .ThenBy(static l => l.Id)
                .Select(View),
        ];
    }

    public override async IAsyncEnumerable<QuoratePeer> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var known = new SortedDictionary<ulong, PeerRecord>();
        var update = new PeerUpdate(0, 0, true, []);
        while (true)
        {
            update = await AskAsync(update.Table, update.Version, cancellationToken).ConfigureAwait(false);
            foreach (var peer in Differences(known, update))
                yield return View(peer);
        }
    }

    public override void Describe(string labels, int load = 0)
    {
        ArgumentNullException.ThrowIfNull(labels);
        ArgumentOutOfRangeException.ThrowIfNegative(load);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(load, byte.MaxValue);
        var parsed = Labels.Parse(labels, isChoice: false, out string reason) ?? throw new ArgumentException(reason, nameof(labels));
        string text = Labels.Text(parsed);
        if (text.Length > byte.MaxValue)
            throw new ArgumentException($"The labels have {text.Length} characters. The limit is {byte.MaxValue}.", nameof(labels));
        client.Root.TryPost(at =>
            at.Core.Presence.Update((at.Core.Presence.Current ?? ConnectedClient.NewPresence()) with { Labels = text, Load = (byte)load })
        );
    }

    /// <summary>Updates the known peers, and returns the changes. After a failover, the new member sends its complete table.</summary>
    internal static IReadOnlyList<PeerRecord> Differences(SortedDictionary<ulong, PeerRecord> known, PeerUpdate update)
    {
        var changes = new List<PeerRecord>();
        if (update.IsComplete)
        {
            var there = update.Peers.Select(static l => l.Id).ToHashSet();
            changes.AddRange(known.Values.Where(l => !there.Contains(l.Id)).Select(static l => l with { State = PeerRecord.Dead }));
        }
        foreach (var peer in update.Peers)
            if (known.TryGetValue(peer.Id, out var before) ? before != peer : peer.IsAlive)
                changes.Add(peer);
        foreach (var peer in changes)
        {
            if (peer.IsAlive)
                known[peer.Id] = peer;
            else
                known.Remove(peer.Id);
        }
        return changes;
    }

    private Task<PeerUpdate> AskAsync(ulong table, long version, CancellationToken cancellationToken) =>
        new PeersQuery(Root, table, version) { IsLinearizable = false }.RunAsync(cancellationToken);

    private static QuoratePeer View(PeerRecord peer) =>
        new(
            peer.Id.ToString(peer.IsMember ? "d" : "x", CultureInfo.InvariantCulture),
            peer.IsMember,
            peer.State switch
            {
                PeerRecord.Alive => QuoratePeerState.Here,
                PeerRecord.Suspected => QuoratePeerState.Silent,
                PeerRecord.Left => QuoratePeerState.Left,
                _ => QuoratePeerState.Gone,
            },
            peer.Name,
            peer.Address,
            peer.Version,
            peer.Labels,
            peer.Load,
            (int)peer.ViaMember
        );
}

/// <summary>An update of a member's membership table up to a version. It lists all live peers if complete, or else changes.</summary>
internal sealed record PeerUpdate(ulong Table, long Version, bool IsComplete, IReadOnlyList<PeerRecord> Peers);

/// <summary>A long poll that is answered when the membership table is newer than the given version.</summary>
internal sealed class PeersQuery(PartitionClient root, ulong table, long version)
    : AwaitedQuery<PeerUpdate>(root, PeerRecord.Kind, PeerRecord.RequestName.ToArray(), (byte)PeerOperation.Watch)
{
    protected internal override void Write(ByteWriter into)
    {
        into.UInt64(table);
        into.Int64(version);
    }

    protected override PeerUpdate? Read(ref ByteReader reply)
    {
        ulong newTable = reply.UInt64();
        long newVersion = reply.Int64();
        bool isComplete = reply.Bool();
        return PeerRecord.ReadAll(ref reply) is { } peers ? new PeerUpdate(newTable, newVersion, isComplete, peers) : null;
    }

    protected override string DescribeRefusal(string reason) => $"Cannot list the members and clients: {reason}.";
}
