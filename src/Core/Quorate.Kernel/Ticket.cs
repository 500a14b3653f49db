namespace Quorate.Kernel;

/// <summary>
/// The sequence number of a write in a replica's stream of writes (DESIGN §3, Tickets). Writes become durable in order, so a durable ticket
/// covers all earlier ones.
/// </summary>
internal readonly record struct Ticket(long Value) : IComparable<Ticket>
{
    /// <summary>Gets the ticket of no write. A message that depends on it is sent at once.</summary>
    public static Ticket None => default;

    public bool IsNone => Value == 0;

    public int CompareTo(Ticket other) => Value.CompareTo(other.Value);

    public static bool operator <(Ticket a, Ticket b) => a.Value < b.Value;

    public static bool operator >(Ticket a, Ticket b) => a.Value > b.Value;

    public static bool operator <=(Ticket a, Ticket b) => a.Value <= b.Value;

    public static bool operator >=(Ticket a, Ticket b) => a.Value >= b.Value;
}
