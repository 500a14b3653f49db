namespace Quorate.Contract.Tests.Support;

/// <summary>Reads the events of watches with positions.</summary>
internal static class WatchEvents
{
    /// <summary>Returns the position after the existing entries, parsed from its string.</summary>
    public static async Task<WatchPosition> SynchronizeAsync<T>(this IAsyncEnumerable<WatchEvent<T>> events) =>
        WatchPosition.Parse((await events.FirstAsync(next => next.Kind == WatchEventKind.Synchronized)).Position.ToString());

    /// <summary>Describes the first events: a change as the caller formats it, a gap by its reason, and others by their kind.</summary>
    public static async Task<string> DescribeAsync<T>(this IAsyncEnumerable<WatchEvent<T>> events, int count, Func<T, object?> format)
    {
        var first = await events.Where(next => next.Kind != WatchEventKind.Progress).Take(count).ToListAsync();
        return string.Join(
            ' ',
            first.Select(next =>
                next.Kind switch
                {
                    WatchEventKind.Change => format(next.Change!),
                    WatchEventKind.Gap => next.GapReason,
                    _ => next.Kind,
                }
            )
        );
    }
}
