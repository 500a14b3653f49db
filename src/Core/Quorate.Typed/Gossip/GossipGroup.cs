using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>
/// One gossip group at one member. As with a partition (partitions.md §5), an exception in it closes this group at this member until the
/// member restarts, and everything else keeps running.
/// </summary>
internal sealed class GossipGroup(string name, uint epoch, ConvergentCore core, IEventLog eventLog)
{
    public string Name => name;

    public uint Epoch => epoch;

    /// <summary>Gets the replica, or null if the group is closed.</summary>
    public ConvergentCore? Core { get; private set; } = core;

    /// <summary>Gets what closed the group, or null if it is open.</summary>
    public string? Failure { get; private set; }

    /// <summary>Returns whether an exception ends only the group. A lack of memory concerns the whole process.</summary>
    public static bool Contains(Exception failure) => failure is not OutOfMemoryException;

    /// <summary>Discards the replica, whose state can no longer be trusted.</summary>
    public void Close(Exception failure)
    {
        Core = null;
        Failure = $"{failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}";
        eventLog.Log(
            LogEvent.PartitionClosed,
            Severity.Error,
            $"gossip group {name} is closed at this member after an internal failure ({Failure}). "
                + "The other members still serve it. Restart this member to fetch the group from them"
        );
        eventLog.Log(LogEvent.PartitionClosed, Severity.Debug, failure.ToString());
    }
}
