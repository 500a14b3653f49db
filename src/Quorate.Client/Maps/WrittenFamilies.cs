using System.Collections.Concurrent;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Remembers the key family with which this client writes each map of a group. In a group partitioned by key, a write with another family
/// first asks all partitions, because the partition of its key may have no entries yet (keys.md §8).
/// </summary>
internal sealed class WrittenFamilies
{
    private const int MaxMaps = 1_000;

    private readonly ConcurrentDictionary<string, KeyFamily> _byMap = new();

    /// <summary>Asks one partition for its record, and whether the map is empty there or its first key is UTF-8.</summary>
    public static async Task<(KeyFamily Recorded, bool IsText)> QueryAsync(DataRows rows, CancellationToken cancellationToken)
    {
        var call = rows.Begin();
        try
        {
            await rows.RunAsync(call, DataOperation.Family, "family", cancellationToken).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is QuorateNotAllowedException || refused.GetType() == typeof(InvalidOperationException))
        {
            // An older member does not know this read. A missing permission is reported by the call that follows, in its own terms.
            return (default, true);
        }
        var r = new ByteReader(call.Bytes.Written);
        var answer = (KeyFamily.From(r.Int64()), r.Bool());
        call.Recycle();
        return answer;
    }

    /// <summary>Records the family of a map's first write, and determines whether a later one has the same.</summary>
    public bool IsUsual(string map, KeyFamily family)
    {
        if (_byMap.TryGetValue(map, out var usual))
            return usual == family;
        if (_byMap.Count >= MaxMaps)
            _byMap.Clear();
        return _byMap.GetOrAdd(map, family) == family;
    }

    /// <summary>Throws if the map has entries, and none of its partitions records this family.</summary>
    public async Task CheckAsync(DataRows rows, KeyFamily family, CancellationToken cancellationToken)
    {
        var parts = await rows.Whole().SplitAsync(cancellationToken).ConfigureAwait(false);
        var answers = await Task.WhenAll(parts.Select(part => QueryAsync(part, cancellationToken))).ConfigureAwait(false);
        var recorded = answers.Select(static answer => answer.Recorded).Where(static one => one.IsKnown).ToList();
        if (recorded is [var other, ..] && !recorded.Contains(family))
            throw new InvalidOperationException(
                $"Cannot write to {rows}: its keys are of type {other}, but this key is of type {family}. Use the same key type."
            );
        _byMap[rows.Name] = family;
    }
}
