namespace Quorate.Kernel;

/// <summary>
/// What a log line is about. The number is the line's event id, so that operators can filter and alert on it: it never changes, and a number that is not used any more is not given again.
/// </summary>
internal enum NoteKind
{
    /// <summary>A fact of the protocol: elections, terms, the log.</summary>
    Protocol = 1000,

    Started = 1001,
    Stopping = 1002,
    Stopped = 1003,

    /// <summary>A setting that has no effect, or differs from what the cluster recorded.</summary>
    Setting = 1010,

    /// <summary>A certificate was read again, cannot be read, or has expired.</summary>
    Certificate = 1020,

    /// <summary>Other machines reach a port that nothing locks.</summary>
    OpenPort = 1021,

    /// <summary>The users were read again, or cannot be.</summary>
    Users = 1022,

    /// <summary>The audit log cannot be written, or can be again.</summary>
    Audit = 1023,

    Serving = 1100,
    NotServing = 1101,
    Leading = 1102,
    NotLeading = 1103,

    /// <summary>Waits for others, to form a cluster or to find a leader.</summary>
    Waiting = 1110,
    Formed = 1111,

    /// <summary>The members and voters of the cluster changed, or a change was asked for.</summary>
    Configuration = 1120,
    Removed = 1121,
    GroupLost = 1122,

    MemberLinked = 1200,
    MemberGone = 1201,
    MemberRefused = 1202,

    /// <summary>A member runs a release that cannot read what this cluster uses.</summary>
    MemberOutdated = 1203,

    SessionExpired = 1300,
    ConnectionClosed = 1301,
    ConnectionRefused = 1302,

    Snapshot = 1400,
    SnapshotFailed = 1401,
    NoRoom = 1410,
    RoomAgain = 1411,

    /// <summary>A quota of the tree: a write was refused, or a soft limit is exceeded.</summary>
    QuotaExceeded = 1412,

    /// <summary>The memory budget is nearly or completely used up.</summary>
    NoMemory = 1413,
    MemoryAgain = 1414,

    /// <summary>The HTTP port has reached its connection limit.</summary>
    HttpCrowded = 1415,
    Damage = 1420,
    Mended = 1421,

    /// <summary>A partition of a group does nothing at this member until the member starts again.</summary>
    PartitionClosed = 1422,

    /// <summary>A partition in memory or in mapped files lost its data, and starts again empty.</summary>
    PartitionEmptied = 1424,

    /// <summary>A prepared transaction cannot be finished, and its rows stay locked.</summary>
    TransactionStuck = 1425,

    /// <summary>The disk failed: this member stops.</summary>
    DiskFailed = 1430,

    /// <summary>What stands in the data directory beside the journal in use: old files, another storage level.</summary>
    DataDirectory = 1440,

    /// <summary>A data directory that is an older copy of itself.</summary>
    OlderCopy = 1441,

    /// <summary>The main loop stood still, or found nothing to do and did not sleep.</summary>
    SlowTurn = 1500,
    Recorder = 1600,

    /// <summary>From a typed client: connected to a member, and not any more.</summary>
    ClientConnected = 2000,
    ClientDisconnected = 2001,

    /// <summary>A client's session is lost, and with it what it held.</summary>
    ClientLost = 2002,

    /// <summary>Something held was never given back by the code that got it.</summary>
    ClientForgot = 2003,

    /// <summary>A leader's or a worker's work threw an exception, or cannot begin.</summary>
    ClientWork = 2004,

    /// <summary>Changes were left out for somebody who follows, because no member remembered them.</summary>
    ClientMissed = 2005,

    /// <summary>A watch or follow left out a key or value that cannot be read as the requested type.</summary>
    ClientUnreadable = 2006,

    /// <summary>A client met another cluster than its own, or its cluster was replaced.</summary>
    ClientOtherCluster = 2007,
}
