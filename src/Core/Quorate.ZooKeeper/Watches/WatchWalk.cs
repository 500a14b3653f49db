namespace Quorate.ZooKeeper;

/// <summary>
/// A cursor over the watches of one owner or path. The table advances it when its watch is removed, so it can span several turns.
/// </summary>
internal sealed class WatchWalk
{
    /// <summary>The row that comes next; 0 after the last.</summary>
    public int Next;
    public bool OfPath;
}
