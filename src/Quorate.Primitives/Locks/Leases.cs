namespace Quorate.Primitives.Locks;

/// <summary>Defines the duration of a lease on a lock, a leadership or a work item.</summary>
internal static class Leases
{
    public const long MaxMillis = 24L * 60 * 60 * 1000;

    public static long ReadMillis(ref ByteReader r) =>
        r.Int64() is >= 1 and <= MaxMillis and var millis
            ? millis
            : throw new FunctionException($"a lease has 1 to {MaxMillis} milliseconds");
}
