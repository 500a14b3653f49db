namespace Quorate.Kernel;

/// <summary>
/// Represents the opaque bytes of a command: an immutable slice of an array, with the CRC-32C computed when it entered the cluster.
/// Payloads are never pooled, so copies of a protocol core can share them (DESIGN §3).
/// </summary>
/// <param name="chunk">The array that contains the bytes. They must never change.</param>
/// <param name="offset">The offset of the first byte.</param>
/// <param name="length">The number of bytes.</param>
/// <param name="checksum">The CRC-32C of the bytes.</param>
public readonly struct Payload(byte[] chunk, int offset, int length, uint checksum)
{
    /// <summary>Gets an empty payload.</summary>
    public static Payload Empty { get; } = new([], 0, 0, 0);

    /// <summary>Gets the array that contains the payload. It may contain other payloads, and must not be modified.</summary>
    public byte[] Chunk { get; } = chunk;

    /// <summary>Gets the offset of the payload in <see cref="Chunk"/>.</summary>
    public int Offset { get; } = offset;

    /// <summary>Gets the length of the payload in bytes.</summary>
    public int Length { get; } = length;

    /// <summary>Gets the CRC-32C of the payload.</summary>
    public uint Checksum { get; } = checksum;

    /// <summary>Gets the bytes of the payload.</summary>
    public ReadOnlySpan<byte> Span => Chunk.AsSpan(Offset, Length);

    /// <summary>Creates a payload that wraps an array without copying it.</summary>
    /// <param name="bytes">The bytes. The caller must not modify them afterward.</param>
    /// <returns>The payload, with its checksum computed.</returns>
    public static Payload Of(byte[] bytes) => new(bytes, 0, bytes.Length, Crc32C.Of(bytes));
}

/// <summary>The kind of a log entry.</summary>
internal enum EntryKind : byte
{
    /// <summary>A command of the session layer.</summary>
    Command = 1,

    /// <summary>
    /// The first entry of a leader's term (sessions.md §3.1). Its payload is one byte that is 1 if the entry raises the epoch (§3.3). In
    /// protocols that restamp entries, the opened term follows (8 bytes), and then an optional <see cref="HistoryLoss"/>.
    /// </summary>
    TermOpened = 2,

    /// <summary>A <see cref="ClusterConfiguration"/>.</summary>
    Configuration = 3,

    /// <summary>Fills a gap and closes the term. All replicas skip what was prepared after the missing entry (sessions.md §3.2).</summary>
    Noop = 4,
}

/// <summary>Whether writes acknowledged in earlier terms may be missing before a <see cref="EntryKind.TermOpened"/> entry.</summary>
internal enum HistoryLoss : byte
{
    None = 0,

    /// <summary>The last writes of a failed primary may be lost, because replication is asynchronous.</summary>
    Possible = 1,

    /// <summary>An operator promoted a replica and accepted the loss.</summary>
    Accepted = 2,
}

/// <summary>A log entry: its kind and its payload.</summary>
internal readonly record struct Entry(EntryKind Kind, Payload Payload);
