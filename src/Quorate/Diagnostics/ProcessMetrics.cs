namespace Quorate.Hosting;

/// <summary>Provides process metrics to clients through an I/O interface, so that the flight recorder can capture them.</summary>
/// <param name="through">Records a value, or substitutes the recorded one.</param>
/// <param name="isReplay">Whether values come only from a recording.</param>
internal sealed class ProcessMetrics(Func<long, long>? through = null, bool isReplay = false)
{
    /// <summary>The number of open files, or -1 if it is unknown.</summary>
    public long Open => Through(isReplay ? -1 : OpenFiles.Count() ?? -1);

    /// <summary>The limit on open files, or -1 if it is unknown.</summary>
    public long Limit => Through(isReplay ? -1 : OpenFiles.Limit() ?? -1);

    private long Through(long value) => through is null ? value : through(value);
}
