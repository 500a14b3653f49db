namespace Quorate.Primitives.Tree;

/// <summary>
/// Finds emptied containers and expired TTL nodes (zookeeper.md §2.3). Only the leader collects them, and prepare checks them again.
/// </summary>
internal sealed partial class DataTree
{
    public bool HasAgingData => _owned.FirstTtl != 0 || (_owned.FirstContainer != 0 && _options.ContainerMaxNeverUsedMillis > 0);

    public bool CollectSweep(ExpiryTest hasExpired, int max, List<byte[]> requests, bool continues = false)
    {
        if (!continues)
            _owned.BeginSweep();
        long began = Meter.Total;
        for (int end = requests.Count + max; requests.Count < end && _owned.NextToSweep() is not 0 and var node; )
        {
            bool isDue = IsDue(node, hasExpired);
            Meter.Spend(isDue ? Work.Lookup + Work.Request : Work.Lookup);
            if (isDue)
                requests.Add(TreeRequests.Sweep(ScratchPath(node)));
            if (Meter.Total - began > Meter.Slice / 4) // preparing a deletion costs more than collecting it
                return true;
        }
        return false;
    }

    private bool IsDue(int node, ExpiryTest hasExpired)
    {
        ref var side = ref _sides[_rows[node].Side];
        long? ttl = side.Children > 0 ? null : _options.TimeToLiveOf(side.Owner, side.Cversion);
        return ttl is not null && (ttl <= 0 || hasExpired(side.Mzxid, side.Mtime, ttl.Value));
    }
}
