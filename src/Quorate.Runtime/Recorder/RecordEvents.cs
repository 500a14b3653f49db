namespace Quorate.Runtime.Recorder;

/// <summary>What a record holds: everything that came in through the five doors, in the order in which the strand saw it. A byte of kind, then the fields.</summary>
internal enum RecordEvent : byte
{
    None,

    /// <summary>A turn begins at a monotone and a wall time.</summary>
    Turn,

    /// <summary>The doors have given their bytes; the member is pumped.</summary>
    Pump,

    /// <summary>The turn's last byte was handed on; the running print of all output since the opening.</summary>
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

    /// <summary>Bytes of chance.</summary>
    Seed,

    /// <summary>What a call of the disk on the strand gave.</summary>
    Disk,

    /// <summary>A work of the disk was handed back, with what its calls gave.</summary>
    Completed,

    /// <summary>Somebody asked: an operator, HTTP, the process itself.</summary>
    Ask,

    /// <summary>What somebody's password came to (docs/decisions/0011): the password itself is in no record.</summary>
    Digest,

    /// <summary>A figure of the process that a client asked for.</summary>
    Figure,

    /// <summary>The record goes on in the next segment.</summary>
    SegmentEnd,

    /// <summary>The member ended, and why.</summary>
    End,
}

/// <summary>Who asked what.</summary>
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

    /// <summary>What the shell measured, to be told to the other members.</summary>
    Load,
    Keep,
}

/// <summary>Calls of the disk, as records name them.</summary>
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

/// <summary>A record that cannot be read or that is no record of ours: one line that names file and offset.</summary>
#pragma warning disable CA1032 // it is always said with its line
internal sealed class RecordException(string message, Exception? inner = null) : Exception(message, inner);
#pragma warning restore CA1032
