namespace Quorate.Kernel;

/// <summary>Identifies a member within its cluster. The id is also the top byte of the session ids that the member issues.</summary>
/// <param name="Value">A number from 1 to 254, or 0 for no member.</param>
public readonly record struct ReplicaId(byte Value) : IComparable<ReplicaId>
{
    /// <summary>Gets the id that represents no member. As the sender of a message, it represents the replica's own host.</summary>
    public static ReplicaId None => default;

    /// <summary>Gets a value indicating whether this id is <see cref="None"/>.</summary>
    public bool IsNone => Value == 0;

    /// <inheritdoc/>
    public int CompareTo(ReplicaId other) => Value.CompareTo(other.Value);

    /// <summary>Determines whether the first id is less than the second.</summary>
    public static bool operator <(ReplicaId a, ReplicaId b) => a.Value < b.Value;

    /// <summary>Determines whether the first id is greater than the second.</summary>
    public static bool operator >(ReplicaId a, ReplicaId b) => a.Value > b.Value;

    /// <summary>Determines whether the first id is less than or equal to the second.</summary>
    public static bool operator <=(ReplicaId a, ReplicaId b) => a.Value <= b.Value;

    /// <summary>Determines whether the first id is greater than or equal to the second.</summary>
    public static bool operator >=(ReplicaId a, ReplicaId b) => a.Value >= b.Value;

    /// <summary>Returns the id in the form "n3", or "none" for <see cref="None"/>.</summary>
    public override string ToString() => Value == 0 ? "none" : "n" + Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
