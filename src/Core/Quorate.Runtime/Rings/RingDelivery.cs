using System.Globalization;

namespace Quorate.Runtime.Rings;

/// <summary>Specifies what a <see cref="RingDelivery"/> contains.</summary>
public enum DeliveryKind : byte
{
    /// <summary>A message, delivered in the same order at every member of the ring.</summary>
    Message,

    /// <summary>
    /// A transitional configuration, which lists the members that move together from the previous ring to the next. Messages up to the next
    /// ring are guaranteed to have reached only these members (extended virtual synchrony).
    /// </summary>
    Transitional,

    /// <summary>The configuration of a new ring.</summary>
    Ring,
}

/// <summary>Identifies a ring uniquely.</summary>
/// <param name="Lowest">The lowest member id on the ring.</param>
/// <param name="Directory">The random directory id that this member chose at startup.</param>
/// <param name="Number">The ring's sequence number.</param>
public readonly record struct RingName(ReplicaId Lowest, ulong Directory, ulong Number)
{
    /// <summary>Returns the name in the form <c>lowest-directory-number</c>, with the directory id in hexadecimal.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Lowest.Value}-{Directory:x16}-{Number}");
}

/// <summary>Represents a message or a configuration change that a standalone ring delivers.</summary>
/// <param name="Kind">The kind of delivery, which determines the properties that are set.</param>
/// <param name="Ring">The ring of the delivery. A transitional configuration belongs to the ring that is ending.</param>
/// <param name="Members">The members of a ring or of a transitional configuration.</param>
/// <param name="From">The sender of a message.</param>
/// <param name="Message">The content of a message.</param>
public sealed record RingDelivery(
    DeliveryKind Kind,
    RingName Ring,
    IReadOnlyList<ReplicaId> Members,
    ReplicaId From = default,
    ReadOnlyMemory<byte> Message = default
);
