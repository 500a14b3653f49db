namespace Quorate.Kernel;

/// <summary>What a turn of a member's main loop is doing.</summary>
internal enum TurnPart : byte
{
    Other,

    /// <summary>Requests of clients are read and answered.</summary>
    Clients,

    /// <summary>Messages of other members are read.</summary>
    Members,

    /// <summary>Operators' questions.</summary>
    Questions,

    /// <summary>Proposing and deciding.</summary>
    Protocol,

    /// <summary>The journal's batch is made and handed to the disk, or written at once.</summary>
    Journal,
    Applying,
    Snapshot,
    Sending,
}

/// <summary>Measures the parts of a turn: the main loop's, where there is a clock.</summary>
internal interface ITurnWatch
{
    /// <summary>From here on this part runs. Returns the one before.</summary>
    TurnPart Enter(TurnPart part);
}

/// <summary>
/// Where the pumped code says what it is about to do, so that a turn that took long can be explained. Nobody measures in simulation: it
/// costs nothing there and changes nothing.
/// One watch a thread, as a member has one thread.
/// </summary>
internal static class TurnParts
{
    [ThreadStatic] private static ITurnWatch? t_watch;

    public static void WatchedBy(ITurnWatch? watch) => t_watch = watch;

    public static TurnPart Enter(TurnPart part) => t_watch?.Enter(part) ?? TurnPart.Other;
}
