namespace Quorate.Tests;

/// <summary>Chooses how many seeds or steps a test runs in each tier: ./test, ./test --all and ./test --full.</summary>
internal static class Amounts
{
    private static readonly bool s_all = Environment.GetEnvironmentVariable("QUORATE_ALL") == "1";

    public static bool Full { get; } = Environment.GetEnvironmentVariable("QUORATE_FULL") == "1";

    /// <summary>Returns the amount for this run. ./test --all triples the usual amount, up to the full one.</summary>
    public static ulong Of(ulong usual, ulong full) =>
        Full ? full
        : s_all ? Math.Min(3 * usual, full)
        : usual;

    /// <summary>Returns the number of seeds, which QUORATE_SEEDS overrides.</summary>
    public static ulong Seeds(ulong usual, ulong full) =>
        ulong.TryParse(Environment.GetEnvironmentVariable("QUORATE_SEEDS"), out ulong asked) ? asked : Of(usual, full);
}
