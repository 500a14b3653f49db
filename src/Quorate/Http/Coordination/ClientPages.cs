using System.Buffers.Binary;
using Quorate.Client;
using Quorate.Http.Data;
using Quorate.Http.Responses;
using Quorate.Primitives.Inventory;
using Quorate.Wire;

namespace Quorate.Http.Coordination;

/// <summary>Pages through sessions, and through the resources of one session.</summary>
internal static class ClientPages
{
    /// <summary>A session's position is its partition and its number, both big-endian.</summary>
    private const int PositionBytes = sizeof(int) + sizeof(long);

    /// <summary>The work of listing a session or a resource, relative to examining a lock.</summary>
    private const int Weight = 4;

    public static async Task ListAsync(CoordinationRequest request)
    {
        if (request.Query.From.Length is not (0 or PositionBytes))
            throw JsonPage.InvalidPosition();
        string search = request.Query.Search;
        var page = await request
            .MergeAsync<QuorateSessionInfo>(
                async (partition, from, max, cancellation) =>
                {
                    int first = from.Length == 0 ? -1 : BinaryPrimitives.ReadInt32BigEndian(from);
                    if (partition.Number < first)
                        return new([], [], 0);
                    long lowest = partition.Number == first ? BinaryPrimitives.ReadInt64BigEndian(from.AsSpan(sizeof(int))) : 1;
                    int count = search.Length == 0 ? max : SessionLimits.SessionsPerPage;
                    var (records, hasMore) = await partition.ListAsync(lowest, count, cancellation).ConfigureAwait(false);
                    var sessions = await partition.DescribeAsync(records, cancellation).ConfigureAwait(false);
                    var text = new TextSearch(search);
                    var matching = records
                        .Select(record => PositionOf(partition, record.Id))
                        .Zip(sessions)
                        .Where(one =>
                            !IsIdleMember(one.Second) && (search.Length == 0 ? !SeemsIdleHttp(one.Second) : Matches(one.Second, text))
                        );
                    return new([.. matching], hasMore ? PositionOf(partition, records[^1].Id + 1) : [], records.Count * Weight);
                }
            )
            .ConfigureAwait(false);
        await request.SendAsync(page, new ClientListingJson([.. page.Items.Select(SessionJson.Of)])).ConfigureAwait(false);
    }

    /// <summary>Describes a session. A position is the number of resources to skip, and the cursor of the member's larger page.</summary>
    public static async Task ShowAsync(CoordinationRequest request)
    {
        string text = request.Required("session");
        if (!SessionId.TryParse(text, out var id))
            throw new FormatException($"session: '{text}' is not an id like 0x100000000000005@0");
        byte[] from = request.Query.From.Length == 0 ? [0, 0] : request.Query.From;
        if (!BinaryPrimitives.TryReadUInt16BigEndian(from, out ushort skipped))
            throw JsonPage.InvalidPosition();
        var partition = await request.Sessions.PartitionOfAsync(id with { Partition = id.Partition ?? 0 }, default).ConfigureAwait(false);
        if (partition is null || await partition.FindAsync(id.Number, default).ConfigureAwait(false) is not { } record)
        {
            await SendAsync(request, null, CoordinationRequest.PagingOf([], 0)).ConfigureAwait(false);
            return;
        }
        var all = await partition.ListResourcesAsync(id.Number, from[2..], default).ConfigureAwait(false);
        int end = skipped + request.Query.Max;
        byte[] next =
            end < all.Items.Count ? [(byte)(end >> 8), (byte)end, .. from[2..]]
            : all.Next.Length > 0 ? [0, 0, .. all.Next]
            : [];
        record = record with { Resources = new([.. all.Items.Take(skipped..end)], next) };
        var session = (await partition.DescribeAsync([record], default).ConfigureAwait(false))[0];
        var json = SessionJson.Of(session) with { ReleaseSeconds = PartitionSessions.ReleaseDelayOf(session.Timeout).TotalSeconds };
        await SendAsync(request, json, CoordinationRequest.PagingOf(next, all.Items.Count * Weight)).ConfigureAwait(false);
    }

    private static Task SendAsync(CoordinationRequest request, SessionJson? session, Paging paging) =>
        request.SendAsync(new ClientDetailsJson(session, paging.Next, paging.RefreshSeconds));

    /// <summary>Members have sessions of their own in every partition, which would bury those of applications.</summary>
    private static bool IsIdleMember(QuorateSessionInfo session) =>
        session.Resources.Count == 0 && (session.IsOwn || session.Protocol == "member");

    /// <summary>Recognizes a member's HTTP client by its name. Any client can choose that name, so a search ignores this rule.</summary>
    private static bool SeemsIdleHttp(QuorateSessionInfo session) =>
        session.Resources.Count == 0 && HttpClientNames.Matches(session.ClientName);

    private static bool Matches(QuorateSessionInfo session, TextSearch search) =>
        new[] { session.Id, session.ClientName, session.Application, session.User, session.Address, session.Protocol }.Any(search.Matches);

    private static byte[] PositionOf(PartitionSessions partition, long session)
    {
        byte[] position = new byte[PositionBytes];
        BinaryPrimitives.WriteInt32BigEndian(position, partition.Number);
        BinaryPrimitives.WriteInt64BigEndian(position.AsSpan(sizeof(int)), session);
        return position;
    }
}
