namespace Quorate.Hosting;

/// <summary>What clients may ask of the process itself: it comes through a door, so that a record can hold it.</summary>
/// <param name="through">What the door does with a figure on its way in.</param>
/// <param name="isReplay">The door alone knows the figures.</param>
internal sealed class ProcessFigures(Func<long, long>? through = null, bool isReplay = false)
{
    /// <summary>Files that are open; -1 where the system does not tell.</summary>
    public long Open => Through(isReplay ? -1 : OpenFiles.Count() ?? -1);

    /// <summary>Files that may be open; -1 where the system does not tell.</summary>
    public long Limit => Through(isReplay ? -1 : OpenFiles.Limit() ?? -1);

    private long Through(long figure) => through is null ? figure : through(figure);
}
