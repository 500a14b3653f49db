namespace Quorate.TestKit;

/// <summary>Chooses how many seeds, rounds or steps a test runs.</summary>
public static class Amounts
{
    /// <summary>Gets a value that indicates whether this is a run of <c>./test --full</c>.</summary>
    public static bool Full { get; } = Environment.GetEnvironmentVariable("QUORATE_FULL") == "1";

    /// <summary>Returns <paramref name="full"/> in <c>./test --full</c>, and <paramref name="usual"/> in every other run.</summary>
    public static ulong Of(ulong usual, ulong full) => Full ? full : usual;

    /// <summary>Returns the number of seeds, which QUORATE_SEEDS overrides.</summary>
    public static ulong Seeds(ulong usual, ulong full) =>
        ulong.TryParse(Environment.GetEnvironmentVariable("QUORATE_SEEDS"), out ulong requested) ? requested : Of(usual, full);
}
