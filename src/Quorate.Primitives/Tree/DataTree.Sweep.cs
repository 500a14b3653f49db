namespace Quorate.Primitives.Tree;

/// <summary>
/// Finds emptied containers and expired TTL nodes (zookeeper.md §2.3). Only the leader collects them, and prepare checks them again.
/// </summary>
internal sealed partial class DataTree
{
    public void CollectSweep(long timeMillis, int max, List<byte[]> requests)
    {
        int end = requests.Count + max;
        Collect(_owned.FirstContainer, timeMillis, end, requests);
        Collect(_owned.FirstTtl, timeMillis, end, requests);
    }

    private void Collect(int node, long timeMillis, int end, List<byte[]> requests)
    {
        for (; node != 0 && requests.Count < end; node = _owned.Next(node))
        {
            ref var side = ref _sides[_rows[node].Side];
            if (side.Children > 0 || !IsDue(side.Owner, side.Cversion, side.Mtime, timeMillis))
                continue;
            var w = new ByteWriter(64);
            TreeRequests.Begin(w, Identities.Encode([]));
            TreeRequests.DeleteContainer(w, ScratchPath(node));
            requests.Add(w.Written.ToArray());
        }
    }

    /// <summary>Returns whether a childless container or TTL node may be deleted.</summary>
    private bool IsDue(long owner, int cversion, long mtime, long timeMillis)
    {
        if (NodeOwner.IsTtl(owner))
            return timeMillis - mtime > NodeOwner.Ttl(owner);
        if (owner != NodeOwner.Container)
            return false;
        return cversion > 0 || (_options.ContainerMaxNeverUsedMillis > 0 && timeMillis - mtime > _options.ContainerMaxNeverUsedMillis);
    }
}
