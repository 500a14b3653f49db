namespace Quorate.Primitives.Tree;

/// <summary>
/// Finds emptied containers and expired TTL nodes (zookeeper.md §2.3). Only the leader collects them, and prepare checks them again.
/// </summary>
internal sealed partial class DataTree
{
    public bool HasAgingData => _owned.FirstTtl != 0 || (_owned.FirstContainer != 0 && _options.ContainerMaxNeverUsedMillis > 0);

    public void CollectSweep(ExpiryTest hasExpired, int max, List<byte[]> requests)
    {
        int end = requests.Count + max;
        Collect(_owned.FirstContainer, hasExpired, end, requests);
        Collect(_owned.FirstTtl, hasExpired, end, requests);
    }

    private void Collect(int node, ExpiryTest hasExpired, int end, List<byte[]> requests)
    {
        for (; node != 0 && requests.Count < end; node = _owned.Next(node))
        {
            Meter.Spend(Work.Lookup);
            ref var side = ref _sides[_rows[node].Side];
            long? ttl = side.Children > 0 ? null : _options.TimeToLiveOf(side.Owner, side.Cversion);
            if (ttl is null || (ttl > 0 && !hasExpired(side.Mzxid, side.Mtime, ttl.Value)))
                continue;
            var w = new ByteWriter(64);
            TreeRequests.Begin(w, Identities.Encode([]));
            TreeRequests.DeleteContainer(w, ScratchPath(node));
            requests.Add(w.Written.ToArray());
        }
    }
}
