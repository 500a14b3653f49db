namespace Quorate.Lessons.Runs;

/// <summary>Bounds the time and memory that one script can take.</summary>
internal static class RunLimits
{
    public const int MaxScriptBytes = 32 * 1024;
    public const int MaxSteps = 1_000;
    public const int MaxMembers = 7;
    public const int MaxInFlight = 200;
    public const int MaxWaitMillis = 5_000;
    public const int MaxValueLength = 8;

    /// <summary>The inputs that all cores of a run may handle, including hidden messages and the timers of waits.</summary>
    public const int MaxInputs = 300_000;

    /// <summary>The positions at the end of a log that a frame shows.</summary>
    public const int ShownCells = 12;
}
