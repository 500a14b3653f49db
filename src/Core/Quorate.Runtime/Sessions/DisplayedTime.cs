using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Sessions;

/// <summary>Computes the time that an entry shows, so that a wrong timestamp does not affect later entries (time.md §3).</summary>
internal static class DisplayedTime
{
    /// <summary>How far clocks may differ. Within this bound, displayed times never decrease. It is a replicated rule.</summary>
    public const long ToleranceMillis = 5_000;

    /// <summary>How far log time must be ahead for a leader to raise the rules level. A smaller lead soon ends by itself.</summary>
    private const long FarAheadMillis = 60_000;

    /// <summary>Determines whether a partition would display times far in the future without this rule.</summary>
    public static bool IsLogTimeAhead(SessionHost partition) =>
        partition.Table.LogTimeMillis - partition.Time.Clock.StampMillis > FarAheadMillis
        && QuorumSystem.Witnesses(partition.Configuration) == 1;

    /// <summary>Returns the time that an entry with this timestamp shows.</summary>
    /// <param name="context">The partition, whose applied state decides whether the rule applies.</param>
    public static long Of(SessionContext? context, long logTimeMillis, long stamp)
    {
        bool returns = stamp < logTimeMillis - ToleranceMillis && context is { HasDisplayedTimes: true };
        Mutants.Swap(Mutant.FutureTimeDisplayed, ref returns, false);
        return returns ? stamp : logTimeMillis;
    }
}
