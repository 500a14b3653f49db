using System.Buffers;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.Data;

/// <summary>
/// Receives the body of a PUT before the request counts against the limit on concurrent requests. A slow upload therefore delays no other
/// request. All bodies together stay within a budget until their requests complete.
/// </summary>
/// <param name="budgetBytes">The budget.</param>
/// <param name="slots">The requests in progress. The bodies of stalled ones have a budget of their own.</param>
internal sealed class Uploads(long budgetBytes, RequestSlots slots)
{
    public const int MaxConcurrentUploads = 128;

    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(10);
    private readonly DataRequestRunner _runner = new(MaxConcurrentUploads);
    private long _bytes;

    /// <summary>Wraps a handler that accepts bodies of up to <paramref name="max"/> bytes, and itself rejects a longer one.</summary>
    public RequestDelegate Wrap(RequestDelegate answer, int max) =>
        context => HttpMethods.IsPut(context.Request.Method) ? RunAsync(context, answer, max) : answer(context);

    /// <summary>Like <see cref="Wrap"/>, but also for methods other than PUT.</summary>
    public RequestDelegate WrapAllMethods(RequestDelegate answer, int max) => context => RunAsync(context, answer, max);

    private async Task RunAsync(HttpContext context, RequestDelegate answer, int max)
    {
        using var body = new MemoryStream();
        try
        {
            await _runner.RunAsync(context, _ => ReceiveAsync(context, body, max + 1)).ConfigureAwait(false);
            if (context.Request.Body == body)
                await answer(context).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _bytes, -body.Length);
        }
    }

    /// <summary>Reads the whole body, and replaces it by its first <paramref name="kept"/> bytes.</summary>
    private async Task ReceiveAsync(HttpContext context, MemoryStream body, int kept)
    {
        RequestBody.AllowDropping(context, kept);
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        byte[] piece = ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            while (true)
            {
                stalled.CancelAfter(s_idleTimeout);
                int read = await context.Request.Body.ReadAsync(piece, stalled.Token).ConfigureAwait(false);
                if (read == 0)
                    break;
                int taken = (int)Math.Min(read, kept - body.Length);
                body.Write(piece, 0, taken);
                long excess = Interlocked.Add(ref _bytes, taken) - budgetBytes;
                if (excess > 0 && body.Length > piece.Length && excess > slots.StalledBytes)
                    throw new BadHttpRequestException(
                        "the member has no memory left for this upload, so nothing was stored; retry, or raise clientMemoryBudget",
                        503
                    );
            }
            body.Position = 0;
            context.Request.Body = body;
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            throw new BadHttpRequestException($"the upload stalled for {s_idleTimeout.TotalSeconds} s, so nothing was stored", 408);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }
}
