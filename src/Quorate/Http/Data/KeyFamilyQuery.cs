using System.Text;
using Quorate.Client;
using Quorate.Wire;
using Answer = (Quorate.Wire.KeyFamily Recorded, bool IsText);

namespace Quorate.Http.Data;

/// <summary>Asks for a map's recorded key family. In a group partitioned by key, each partition has its own record (keys.md §8).</summary>
internal static class KeyFamilyQuery
{
    /// <summary>How long the first partition may take before the others are asked too.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(100);

    /// <summary>How long the other partitions may take once one has given a usable answer.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(500);

    /// <param name="key">The key whose partition is asked first, read as a string. It is empty for a listing.</param>
    /// <param name="named">The key type that the caller has named, or null.</param>
    /// <returns>The recorded family, if any, and whether the map is empty or its first keys are UTF-8.</returns>
    public static async Task<Answer> RunAsync(DataRows rows, string key, KeyFormat<string>? named, CancellationToken cancellationToken)
    {
        var parts = await rows.SplitAsync(cancellationToken).ConfigureAwait(false);
        if (parts is [var only])
            return await QueryAsync(only, cancellationToken).ConfigureAwait(false);
        var own = parts[GroupRow.PartitionOf(KeySlots.Of(Encoding.UTF8.GetBytes(key)), parts.Length)];
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var token = cancellationToken.CanBeCanceled ? abandon.Token : default; // a token would make the query wait through an outage
        List<Task<Answer>> queries = [QueryAsync(own, token)];
        try
        {
            await WaitAsync(queries[0], s_headStart, cancellationToken).ConfigureAwait(false);
            if (!AnswersOf(queries).Any(IsDecisive))
                queries.AddRange(parts.Where(part => part != own).Select(part => QueryAsync(part, token)));
            await foreach (var query in Task.WhenEach(queries).ConfigureAwait(false))
            {
                if (!query.IsCompletedSuccessfully || await query.ConfigureAwait(false) is { Recorded.IsKnown: false } && named is null)
                    continue;
                if (!AnswersOf(queries).Any(IsDecisive))
                    await WaitAsync(Task.WhenAll(queries), s_grace, cancellationToken).ConfigureAwait(false);
                return AnswersOf(queries).GroupBy(static answer => answer.Recorded).MaxBy(Rank)!.First();
            }
            return (default, Array.TrueForAll(await Task.WhenAll(queries).ConfigureAwait(false), static answer => answer.IsText));
        }
        finally
        {
            await abandon.CancelAsync().ConfigureAwait(false);
            queries.ForEach(CrossPartitionTransactions.Observe);
        }

        // One record suffices if it fits the request. Otherwise it may be that of a single key of the wrong type.
        bool IsDecisive(Answer answer) =>
            named is not null
                ? !named.Family.IsKnown || answer.Recorded == named.Family
                : queries.Count == 1 && answer.Recorded.IsKnown && key.Length > 0 && TextKeys.IsKey(answer.Recorded, key);

        (bool, bool, int, bool) Rank(IGrouping<KeyFamily, Answer> same) =>
            (same.Key.IsKnown, same.Key == named?.Family, same.Count(), same.Key == KeyFamily.String);
    }

    /// <summary>Asks one partition for its record, and whether the map is empty there or its first key is UTF-8.</summary>
    private static async Task<Answer> QueryAsync(DataRows rows, CancellationToken cancellationToken)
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

    private static IEnumerable<Answer> AnswersOf(List<Task<Answer>> queries) =>
        queries.Where(static query => query.IsCompletedSuccessfully).Select(static query => query.Result);

    private static async Task WaitAsync(Task task, TimeSpan timeout, CancellationToken cancellationToken)
    {
        CrossPartitionTransactions.Observe(task);
        await task.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
