namespace Quorate.Storage;

/// <summary>Counts the snapshots of one store since it was opened, for the metrics.</summary>
internal sealed class SnapshotCounts
{
    public long Written { get; private set; }
    public long Received { get; private set; }
    public long Failed { get; private set; }

    public void Add(SnapshotEventKind kind)
    {
        if (kind == SnapshotEventKind.Stored)
            Written++;
        else if (kind == SnapshotEventKind.Received)
            Received++;
        else
            Failed++;
    }
}
