using Quorate.Primitives;
using Quorate.Primitives.Inventory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Answers each <see cref="InventoryOperation"/> with what the client's user may see.</summary>
internal static class InventoryRequests
{
    /// <summary>What one examined primitive or row is charged to the connection's share of the turn.</summary>
    private const int BytesPerExamined = 128;

    /// <summary>Appends the answer, beginning with its <see cref="AnswerCode"/>. The reader is positioned after the kind.</summary>
    public static void Answer(FramedConnection client, ClientAccess access, ByteReader r)
    {
        var name = r.Sized();
        var operation = (InventoryOperation)r.Byte();
        var store = client.Frontend.Store;
        if (operation == InventoryOperation.List)
            PrimitiveListing.Of(store).Answer(r.Bytes(r.Remaining), access.ReadablePrefixes, client.Out);
        else if (operation == InventoryOperation.Memory && client.Sessions.Memory is { } memory)
        {
            client.Out.Byte((byte)AnswerCode.Done);
            memory.Account.List(memory.Measure(), memory.Used).Write(client.Out);
        }
        else if (RowKeys.IsName(name) && CoordinationQuery.Read(r) is { } query && Read(store, access, operation, name, query) is { } page)
        {
            var listSessions = new ClientRequest(RequestPath.Ask, PrimitiveKind.Sessions, name, (byte)SessionOperation.List, default);
            if (access.Authorize(listSessions) is null)
                AddSessions(client, page);
            client.Out.Byte((byte)AnswerCode.Done);
            page.Write(client.Out);
            client.CountBytes(page.Examined * BytesPerExamined);
        }
        else
        {
            client.Out.Byte((byte)AnswerCode.Invalid);
            client.Out.Text("The name, the kind, the search text, the position or the page size of the listing is not valid.");
        }
    }

    private static CoordinationPage? Read(
        RowStore store,
        ClientAccess access,
        InventoryOperation operation,
        ReadOnlySpan<byte> name,
        CoordinationQuery query
    )
    {
        var listing = new CoordinationListing(store, query);
        return (operation, query.Kind) switch
        {
            (InventoryOperation.Locks, _) => listing.ListLocks(access.LockPrefixes),
            (InventoryOperation.Queues, _) => listing.ListQueues(access.ReadablePrefixes),
            (InventoryOperation.Lock, >= PrimitiveKind.Lock and <= PrimitiveKind.Election) => listing.ListRequests(name),
            (InventoryOperation.Queue, PrimitiveKind.Queue or PrimitiveKind.WorkQueue) => listing.ListItems(name),
            _ => null,
        };
    }

    private static void AddSessions(FramedConnection client, CoordinationPage page)
    {
        var ids = page
            .Locks.Select(static one => one.Oldest?.Session ?? 0)
            .Concat(page.Requests.Select(static one => one.Session))
            .Concat(page.Items.Select(static one => one.Session));
        foreach (long id in ids.Distinct())
        {
            if (id != 0 && client.Sessions.Inspector!.Find(id) is { } s)
                page.Sessions.Add(new(id, s.TimeoutMillis, s.Attached.Member, s.IsRevoked, id == client.SessionId, new([], [])));
        }
    }
}
