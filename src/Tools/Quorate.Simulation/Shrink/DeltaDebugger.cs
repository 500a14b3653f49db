namespace Quorate.Simulation.Shrink;

/// <summary>
/// Delta debugging (Zeller and Hildebrandt 2002, complements only). It finds a sublist that still reproduces a failure and from which no
/// single element can be removed, unless the search is stopped early.
/// </summary>
internal static class DeltaDebugger
{
    /// <summary>
    /// Minimizes a list. <paramref name="shows"/> tests whether a sublist reproduces the failure, and <paramref name="enough"/> ends the
    /// search early.
    /// </summary>
    public static List<T> Min<T>(List<T> all, Func<List<T>, bool> shows, Func<bool> enough)
    {
        if (all.Count == 0 || enough())
            return all;
        if (shows([]))
            return [];
        var min = all;
        for (int size = (min.Count + 1) / 2; size >= 1; )
        {
            int before = min.Count;
            // Start at the end, because late events are usually unnecessary.
            for (int at = (min.Count - 1) / size * size; at >= 0; at -= size)
            {
                if (enough())
                    return min;
                var rest = new List<T>(min.Count);
                for (int i = 0; i < min.Count; i++)
                    if (i < at || i >= at + size)
                        rest.Add(min[i]);
                if (rest.Count == min.Count || rest.Count == 0 || !shows(rest))
                    continue;
                min = rest;
            }
            if (size > 1)
                size = Math.Min((size + 1) / 2, Math.Max(1, min.Count / 2));
            else if (min.Count == before)
                break;
        }
        return min;
    }
}
