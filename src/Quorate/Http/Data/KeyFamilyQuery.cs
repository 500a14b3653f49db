using System.Text;
using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>Asks for a map's recorded key family. In a group partitioned by key, any partition may know it (keys.md §8).</summary>
internal static class KeyFamilyQuery
{
    /// <summary>How long the first partition may take before the others are asked too.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(100);

    /// <param name="key">The key whose partition is asked first, read as a string.</param>
    /// <param name="isOptional">Whether one answer is enough, because the caller has named a key type.</param>
    /// <returns>The recorded family, if any, and whether the map is empty or its first keys are UTF-8.</returns>
    public static async Task<(KeyFamily Recorded, bool IsText)> RunAsync(
        DataRows rows,
        string key,
        bool isOptional,
        CancellationToken cancellationToken
    )
    {
        var parts = await rows.SplitAsync(cancellationToken).ConfigureAwait(false);
        if (parts is [var only])
            return await QueryAsync(only, cancellationToken).ConfigureAwait(false);
        var own = parts[GroupRow.PartitionOf(KeySlots.Of(Encoding.UTF8.GetBytes(key)), parts.Length)];
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var token = cancellationToken.CanBeCanceled ? abandon.Token : default; // a token would make the query wait through an outage
        var first = QueryAsync(own, token);
        List<Task<(KeyFamily Recorded, bool IsText)>> queries = [first];
        try
        {
            await ((Task)first).WaitAsync(s_headStart, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!first.IsCompletedSuccessfully || !IsEnough(await first.ConfigureAwait(false)))
                queries.AddRange(parts.Where(part => part != own).Select(part => QueryAsync(part, token)));
            await foreach (var query in Task.WhenEach(queries).ConfigureAwait(false))
                if (query.IsCompletedSuccessfully && await query.ConfigureAwait(false) is var answer && IsEnough(answer))
                    return answer;
            return (default, Array.TrueForAll(await Task.WhenAll(queries).ConfigureAwait(false), static answer => answer.IsText));
        }
        finally
        {
            await abandon.CancelAsync().ConfigureAwait(false);
            queries.ForEach(CrossPartitionTransactions.Observe);
        }

        bool IsEnough((KeyFamily Recorded, bool IsText) answer) => isOptional || answer.Recorded.IsKnown;
    }

    private static async Task<(KeyFamily Recorded, bool IsText)> QueryAsync(DataRows rows, CancellationToken cancellationToken)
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
}
