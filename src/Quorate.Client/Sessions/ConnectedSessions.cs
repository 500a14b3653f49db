using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements <see cref="QuorateSessions"/> by finding the partitions that a call concerns.</summary>
internal sealed class ConnectedSessions(ConnectedClient client) : QuorateSessions
{
    public ReadConsistency Reads { get; init; } = ReadConsistency.Linearizable;

    private PartitionSessions Root => new(client.DefaultGroup.PartitionOf(GroupRow.DefaultName), GroupRow.DefaultName, 0) { Reads = Reads };

    public override IAsyncEnumerable<QuorateSessionInfo> ListAsync(string? group = null, CancellationToken cancellationToken = default) =>
        ListAfterAsync(null, group, cancellationToken);

    /// <summary>Lists the sessions that follow the one with the specified id, which need not exist anymore.</summary>
    public async IAsyncEnumerable<QuorateSessionInfo> ListAfterAsync(
        string? id,
        string? group,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var after = id is null ? new SessionId(0, 0) : ParseComplete(id);
        foreach (var partition in (await PartitionsAsync(group, cancellationToken).ConfigureAwait(false)).OrderBy(static p => p.Number))
        {
            long last = partition.Number == after.Partition ? after.Number : 0;
            for (bool hasMore = partition.Number >= after.Partition && last != -1; hasMore; )
            {
                (var page, hasMore) = await partition
                    .ListAsync(last + 1, SessionLimits.SessionsPerPage, cancellationToken)
                    .ConfigureAwait(false);
                foreach (var session in await partition.DescribeAsync(page, cancellationToken).ConfigureAwait(false))
                    yield return session;
                if (hasMore)
                    last = page[^1].Id;
            }
        }
    }

    public override async Task<QuorateSessionInfo?> GetAsync(string id, string? group = null, CancellationToken cancellationToken = default)
    {
        var wanted = Parse(id);
        var found = new List<QuorateSessionInfo>();
        foreach (var partition in await PartitionsAsync(group, cancellationToken).ConfigureAwait(false))
        {
            if (
                (wanted.Partition ?? partition.Number) == partition.Number
                && await partition.FindAsync(wanted.Number, cancellationToken).ConfigureAwait(false) is { } record
            )
                found.AddRange(await partition.DescribeAsync([record], cancellationToken).ConfigureAwait(false));
        }
        // The search itself opens a session in each partition, which may get the same number.
        if (wanted.Partition is null)
            found.RemoveAll(static session => session is { IsOwn: true, Resources.Count: 0 });
        return found.Count <= 1
            ? found.FirstOrDefault()
            : throw new ArgumentException(
                $"Several partitions have a session {id}. Use one of: {string.Join(", ", found.Select(static s => $"{s.Id} ({s.Group})"))}."
            );
    }

    public override async IAsyncEnumerable<QuorateSessionResource> ListResourcesAsync(
        string id,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var page = new ResourcePage([], []);
        do
        {
            page = await ReadResourcesAsync(id, page.Next, cancellationToken).ConfigureAwait(false);
            foreach (var item in page.Items)
                yield return PartitionSessions.View(item);
        } while (page.Next.Length > 0);
    }

    public async Task<ResourcePage> ReadResourcesAsync(string id, byte[] cursor, CancellationToken cancellationToken) =>
        await PartitionOfAsync(ParseComplete(id), cancellationToken).ConfigureAwait(false) is { } partition
            ? await partition.ListResourcesAsync(Parse(id).Number, cursor, cancellationToken).ConfigureAwait(false)
            : new([], []);

    public override async Task<QuorateRevocation?> EndAsync(string id, CancellationToken cancellationToken = default) =>
        await PartitionOfAsync(ParseComplete(id), cancellationToken).ConfigureAwait(false) is { } partition
            ? await partition.EndAsync(Parse(id).Number, cancellationToken).ConfigureAwait(false)
            : null;

    public override async Task<QuorateRevocation?> BreakAsync(
        QuoratePrimitiveKind kind,
        string name,
        long token,
        string? group = null,
        string? sessionId = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(token);
        var (partition, filter) = await LocateAsync(new(kind, name, token, 0), group, sessionId, cancellationToken).ConfigureAwait(false);
        return await partition.BreakAsync(filter, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Lists the oldest holders that <see cref="BreakAsync"/> would match. Token 0 matches any.</summary>
    public async Task<List<SessionHolder>> ListHoldersAsync(
        QuoratePrimitiveKind kind,
        string name,
        long token,
        string? group,
        string? sessionId,
        CancellationToken cancellationToken
    )
    {
        var (partition, filter) = await LocateAsync(new(kind, name, token, 0), group, sessionId, cancellationToken).ConfigureAwait(false);
        return await partition.ListHoldersAsync(filter, cancellationToken).ConfigureAwait(false);
    }

    private async Task<(PartitionSessions, HolderFilter)> LocateAsync(
        HolderFilter filter,
        string? group,
        string? sessionId,
        CancellationToken cancellationToken
    )
    {
        if (!KindNames.HasHolders(filter.Kind))
            throw new ArgumentException($"{filter.Kind} is not a kind of lock.");
        var partition = await PartitionOfAsync(filter.Name, group, cancellationToken).ConfigureAwait(false);
        if (sessionId is null)
            return (partition, filter);
        var session = Parse(sessionId);
        return session.Number != 0 && (session.Partition ?? partition.Number) == partition.Number
            ? (partition, filter with { Session = session.Number })
            : throw new ArgumentException($"The session {sessionId} is not in the partition of \"{filter.Name}\". Check the group.");
    }

    /// <summary>Gets the partition of the lock or queue with this name.</summary>
    public async Task<PartitionSessions> PartitionOfAsync(string name, string? group, CancellationToken cancellationToken)
    {
        _ = client.DefaultGroup.PartitionOf(name); // validates the name
        var all = await PartitionsAsync(group ?? GroupRow.DefaultName, cancellationToken).ConfigureAwait(false);
        return all[GroupRow.PartitionOf(GroupRow.SlotOf(Encoding.UTF8.GetBytes(name)), all.Count)];
    }

    public async Task<PartitionSessions?> PartitionOfAsync(SessionId id, CancellationToken cancellationToken) =>
        id.Partition == 0
            ? Root
            : (await PartitionsAsync(null, cancellationToken).ConfigureAwait(false)).Find(partition => partition.Number == id.Partition);

    /// <summary>Gets the partitions of one group in the order of their slots, or those of all groups.</summary>
    public async Task<List<PartitionSessions>> PartitionsAsync(string? group, CancellationToken cancellationToken)
    {
        if (group is not null && client.GetGroup(group) == client)
            return [Root];
        List<PartitionSessions> all = group is null ? [Root] : [];
        var catalog = new ConnectedGroups(client, Reads);
        foreach (var row in await catalog.ReadAsync(group?.Trim() ?? "", cancellationToken).ConfigureAwait(false))
        {
            if (row.State != GroupState.Listed || row.Protocol == GroupRow.Gossip || client.GetGroup(row.Name) is not ConnectedGroup known)
                continue;
            all.AddRange(
                row.Partitions.Select(
                    (partition, index) =>
                        new PartitionSessions(
                            known.PartitionAt(GroupRow.FirstSlotOf(index, row.Partitions.Count)),
                            row.Name,
                            partition.Number
                        )
                        {
                            Reads = Reads,
                        }
                )
            );
        }
        return all.Count > 0
            ? all
            : throw new NoGroupException($"The group \"{group}\" does not exist or has no partitions. See \"quorate groups\".");
    }

    private static SessionId Parse(string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        return SessionId.TryParse(id.Trim(), out var parsed)
            ? parsed
            : throw new ArgumentException($"\"{id}\" is not a session id, such as 0x100000000000005@0.");
    }

    private static SessionId ParseComplete(string id) =>
        Parse(id) is { Partition: not null } parsed
            ? parsed
            : throw new ArgumentException($"The session id {id} lacks its partition. Look the session up, and use the id with the @.");
}
