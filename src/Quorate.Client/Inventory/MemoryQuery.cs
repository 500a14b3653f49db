using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Reads what uses the memory budget of the member to which a client is connected.</summary>
internal static class MemoryQuery
{
    public static async Task<MemoryListing> ReadAsync(ConnectedClient client, CancellationToken cancellationToken)
    {
        var root = client.DefaultGroup.PartitionOf(InventoryQuery.Name);
        var call = root.Calls.Begin(new DataRows(root, PrimitiveKind.Inventory, InventoryQuery.Name));
        await call.Start((DataOperation)InventoryOperation.Memory, "list", cancellationToken).ConfigureAwait(false);
        var listing = MemoryListing.Read(call.Bytes.Written);
        call.Recycle();
        return listing;
    }
}
