namespace Quorate.Wire;

/// <summary>
/// The frames of a multiplexed connection (partitions.md §3.1). Each consists of the kind byte, an Int32 channel number and an Int32 value.
/// </summary>
internal enum ChannelFrame : byte
{
    /// <summary>
    /// From the client: opens a channel whose number exceeds all earlier ones. The value counts the bytes that follow. They begin the
    /// channel's stream, and contain its whole prefix. The member responds at once, with <see cref="Credit"/> or <see cref="Close"/>.
    /// </summary>
    Open = 1,

    /// <summary>The value counts the bytes that follow, which continue the channel's stream.</summary>
    Data = 2,

    /// <summary>From the member: the client may send as many more bytes of <see cref="Data"/> as the value says.</summary>
    Credit = 3,

    /// <summary>Ends the channel in both directions. The value is 0. Frames that are still on their way are ignored.</summary>
    Close = 4,
}

/// <summary>Identifies a member, whichever address led to it.</summary>
/// <param name="Cluster">The id of its cluster, or 0 if it is not known yet.</param>
/// <param name="Member">The member's id.</param>
internal readonly record struct MemberIdentity(ulong Cluster, byte Member)
{
    public bool IsSameAs(MemberIdentity other) => Cluster != 0 && this == other;
}

/// <summary>Counts the unused capacity of the buffers of channels or of paced sessions, which no owner accounts for.</summary>
internal sealed class SpareBuffers
{
    /// <summary>Above this total, each releases its unused capacity at once instead of keeping it for its next bytes.</summary>
    public const long MaxBytes = 8 * 1024 * 1024;

    /// <summary>A buffer of this size is part of the charge for its channel.</summary>
    public const int SmallBytes = ByteWriter.SmallBytes;

    public long Bytes { get; set; }
}
