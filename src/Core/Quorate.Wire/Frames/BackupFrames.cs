namespace Quorate.Wire;

/// <summary>
/// The protocol of a backup connection (backup.md §2). It has the framing of <see cref="TypedFrames"/> and no session. A client sends one
/// request at a time. The kind of a response is an <see cref="AnswerCode"/>. Text reason follows any code but Done.
/// </summary>
internal static class BackupWire
{
    public const ushort Version = 1;

    /// <summary>The longest hold. It is shorter than the time after which members abort a prepared transaction.</summary>
    public const int MaxHoldMillis = 800;

    /// <summary>The time without a request after which a member closes the connection.</summary>
    public const int IdleMillis = 30_000;

    /// <summary>The time after which a member refuses a request that waits for a read index.</summary>
    public const int SyncMillis = 5_000;

    public static ReadOnlySpan<byte> Magic => "quob"u8;

    /// <summary>Gets the encoded <see cref="BackupFrame.KeepAlive"/>.</summary>
    public static ReadOnlySpan<byte> KeepAlive => [1, 0, 0, 0, (byte)BackupFrame.KeepAlive];
}

/// <summary>The requests of a backup connection.</summary>
internal enum BackupFrame : byte
{
    /// <summary>
    /// Logs in and authorizes all later requests. UInt16 version; Text user; Text password. Response: UInt64 cluster; Byte member; Text
    /// the root's protocol; Int32 count; for each member, Byte id and Text client address, which is empty if unknown; Bool whether
    /// the member supports <see cref="Complete"/>; Bool whether it supports <see cref="KeepAlive"/>; Text the name of the cluster.
    /// Older members omit up to three of the last fields.
    /// </summary>
    Hello = 1,

    /// <summary>Keeps the connection open. No fields.</summary>
    Ping = 2,

    /// <summary>
    /// Starts an attempt, and drops what an earlier one froze. No fields. Response: Bool whether this client may copy the root;
    /// Int32 count; for each serving replica, Int32 partition and Bool whether it leads.
    /// </summary>
    Begin = 3,

    /// <summary>
    /// Holds decisions and freezes the root. Int32 milliseconds of the hold. Response: as for <see cref="Freeze"/>; Int32 count; for each
    /// partition in the frozen catalog, Int32 number and Text group; Int32 count; for each gossip group, Text name and UInt32 epoch.
    /// </summary>
    FreezeRoot = 4,

    /// <summary>
    /// Freezes partitions of groups. Int32 count; each Int32 partition. Response: for each, Int64 index, UInt64 term, UInt64 digest, Int64
    /// approximate bytes and Byte rules level.
    /// </summary>
    Freeze = 5,

    /// <summary>Ends the hold. No fields. Response: Bool whether the root has committed no decision since it was frozen.</summary>
    Confirm = 6,

    /// <summary>Reads a frozen partition. Int32 partition. Response: Sized slices; Int32 0; Bool whether they were the last.</summary>
    Read = 7,

    /// <summary>
    /// Reads a gossip group. Text name; UInt32 epoch; Sized cursor, at first empty. Response: Bool whether the replica has caught up; Sized
    /// chunk; Sized next cursor, which is empty after the last chunk.
    /// </summary>
    ReadGossip = 8,

    /// <summary>Reports that the backup is complete (backup.md §7). Int64 milliseconds since it started.</summary>
    Complete = 9,

    /// <summary>Keeps the connection open. It has no fields and no response, and may be sent while a response is arriving.</summary>
    KeepAlive = 10,
}
