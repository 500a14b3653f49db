namespace Quorate.Runtime.Recorder;

/// <summary>
/// The events of a flight record: all input from the I/O interfaces, in the order in which the event loop saw it. Each is encoded as this
/// byte, followed by its fields.
/// </summary>
internal enum RecordEvent : byte
{
    None,

    /// <summary>A turn begins. It carries the monotonic and the wall-clock time.</summary>
    Turn,

    /// <summary>The input has been read, and the member is polled.</summary>
    Pump,

    /// <summary>The turn has ended. It carries the checksum of all output since the image.</summary>
    TurnEnd,

    // Peers and clients.
    Accepted,
    Dialled,
    Connected,
    Read,
    Again,
    Closed,
    Dropped,
    Left,
    Took,

    /// <summary>Random bytes.</summary>
    Seed,

    /// <summary>The result of a disk call on the event loop.</summary>
    Disk,

    /// <summary>A disk work item has completed. It carries the results of its calls.</summary>
    Completed,

    /// <summary>A request from an operator, from HTTP or from the process itself.</summary>
    Ask,

    /// <summary>
    /// A result of authentication, such as a digest (docs/internals/decisions/0011). The password itself is never recorded.
    /// </summary>
    Digest,

    /// <summary>A process metric that a client requested.</summary>
    Figure,

    /// <summary>The record continues in the next segment.</summary>
    SegmentEnd,

    /// <summary>The member has stopped. It carries the reason.</summary>
    End,
}

/// <summary>The kinds of recorded requests from outside the member.</summary>
internal enum RecordAsk : byte
{
    Add,
    Remove,
    Promote,
    Transfer,
    AcceptLoss,
    Retire,
    BeginClose,
    Voters,

    /// <summary>The host's load measurements, to be sent to peers.</summary>
    Load,
    Keep,

    // The calls of a HostedSession.
    OpenSession,
    WriteInSession,
    CloseSession,
    FinishUpgrade,
}

/// <summary>Converts between membership changes and their recorded kinds.</summary>
internal static class RecordAsks
{
    /// <summary>The kinds, in the order of <see cref="Membership.MembershipChange"/>.</summary>
    private static ReadOnlySpan<RecordAsk> Changes =>
        [RecordAsk.Add, RecordAsk.Remove, RecordAsk.Promote, RecordAsk.Keep, RecordAsk.Voters];

    public static RecordAsk Of(Membership.MembershipChange change) => Changes[(int)change];

    public static Membership.MembershipChange? ChangeOf(RecordAsk ask) =>
        Changes.IndexOf(ask) is >= 0 and var at ? (Membership.MembershipChange)at : null;
}

/// <summary>The kinds of recorded disk calls.</summary>
internal enum DiskCall : byte
{
    List,
    ListDirectories,
    CreateDirectory,
    Exists,
    Open,
    Rename,
    Delete,
    SyncDirectory,
    Length,
    Read,
    Write,
    Sync,
    Allocate,
    Truncate,
}

/// <summary>The exception that is thrown when a record is unreadable or invalid. The message names the file and the offset.</summary>
#pragma warning disable CA1032 // it always needs a message
internal sealed class RecordException(string message, Exception? inner = null) : Exception(message, inner);
#pragma warning restore CA1032
