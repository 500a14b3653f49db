using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>Runs the reads of one listing, and collects the partitions that fail, so that these do not hide the others.</summary>
internal sealed class PartialReads(CancellationToken aborted) : IPartialReads
{
    public const int TimeoutMillis = 3_000;

    private readonly ConcurrentQueue<UnavailablePartitionJson> _unavailable = new();

    public IReadOnlyList<UnavailablePartitionJson> Unavailable =>
        [.. _unavailable.OrderBy(static one => one.Group, StringComparer.Ordinal).ThenBy(static one => one.Partition)];

    /// <summary>Returns null unless the request accepts a partial result.</summary>
    public static PartialReads? Of(HttpContext context) =>
        context.Request.Query["partial"].ToString() switch
        {
            "true" => new(context.RequestAborted),
            "" or "false" => null,
            var other => throw new FormatException($"partial: '{other}' is not allowed; it must be true or false"),
        };

    public async Task<T?> TryAsync<T>(string group, int partition, Func<CancellationToken, Task<T>> read)
        where T : class
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        timeout.CancelAfter(TimeoutMillis);
        try
        {
            return await read(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            _unavailable.Enqueue(new(group, partition, "The partition did not respond in time. It may have no quorum."));
        }
        catch (Exception failure) when (failure is InvalidOperationException or (QuorateException and not QuorateNotAllowedException))
        {
            _unavailable.Enqueue(new(group, partition, failure.Message)); // for example, a deleted group or a member of an older release
        }
        return null;
    }

    /// <summary>Gets a function that reads from the partition at an index of a primitive's view, or returns null if that fails.</summary>
    public static async Task<Func<int, Func<CancellationToken, Task<T>>, Task<T?>>> ForPartsAsync<T>(
        PartialReads? reads,
        ConnectedClient client,
        DataRows[] parts
    )
        where T : class
    {
        if (reads is null || parts.Length == 1)
            return static async (_, read) => await read(CancellationToken.None).ConfigureAwait(false);
        string group = parts[0].Client.GroupName;
        var row = await new ConnectedGroups(client, ReadConsistency.Session).GetAsync(group, default).ConfigureAwait(false);
        return (index, read) => reads.TryAsync(group, row!.Partitions.ElementAtOrDefault(index)?.Number ?? 0, read);
    }
}
