using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Removes a range of rows from every partition that holds some of them (keys.md §5).</summary>
internal static class RowRemoval
{
    /// <returns>The number of removed rows.</returns>
    public static async Task<long> RunAsync(DataRows rows, byte[] first, byte[] last, string verb, CancellationToken cancellationToken)
    {
        var parts = await rows.SplitAsync(cancellationToken).ConfigureAwait(false);
        if (parts is [var only])
            return await RemoveAsync(only, first, last, verb, cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(parts.Select(part => CheckAvailableAsync(part, cancellationToken))).ConfigureAwait(false);
        try
        {
            var removing = parts.Select(part => RemoveAsync(part, first, last, verb, cancellationToken));
            return (await Task.WhenAll(removing).ConfigureAwait(false)).Sum();
        }
        catch (QuorateUnavailableException failure)
        {
            throw new QuorateOutcomeUnknownException(
                $"The deletion from {rows} may be incomplete, because a partition failed. Repeat the call. {failure.Message}",
                failure
            );
        }
        catch (QuorateLostException failure)
        {
            throw new QuorateLostException($"The deletion from {rows} may be incomplete, because its fence's grant has ended.", failure);
        }
    }

    /// <summary>Repeats a command until it removes nothing, and returns the total that it has removed.</summary>
    public static async Task<long> RepeatAsync(DataRows rows, byte operation, byte[] arguments, CancellationToken cancellationToken)
    {
        for (long total = 0; ; )
        {
            var call = rows.Begin();
            call.Arguments.Bytes(arguments);
            await rows.RunAsync(call, (DataOperation)operation, "delete", cancellationToken).ConfigureAwait(false);
            long removed = call.EndWithNumber();
            if (removed == 0)
                return total;
            total += removed;
        }
    }

    private static async Task CheckAvailableAsync(DataRows part, CancellationToken cancellationToken)
    {
        try
        {
            await part.CheckPartitionsAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateNotAllowedException)
        {
            // The user may only write, or the removal is refused as well. The refusal shows that the partition serves.
        }
    }

    private static async Task<long> RemoveAsync(DataRows part, byte[] first, byte[] last, string verb, CancellationToken cancellationToken)
    {
        for (long all = 0; ; )
        {
            var call = part.Begin();
            call.Change(
                new DataChange
                {
                    Action = DataAction.RemoveRange,
                    Key = first,
                    Value = last,
                }
            );
            await part.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false);
            long removed = call.EndWithNumber();
            all += removed;
            if (removed == 0)
                return all;
        }
    }
}
