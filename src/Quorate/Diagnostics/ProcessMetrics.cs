using System.Globalization;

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

    /// <summary>Adds the known values under their names in <c>mntr</c>.</summary>
    public void AddTo(List<KeyValuePair<string, string>> lines)
    {
        if (Open is >= 0 and var open)
            lines.Add(new("open_file_descriptor_count", open.ToString(CultureInfo.InvariantCulture)));
        if (Limit is >= 0 and var limit)
            lines.Add(new("max_file_descriptor_count", limit.ToString(CultureInfo.InvariantCulture)));
    }

    private long Through(long value) => through is null ? value : through(value);
}
