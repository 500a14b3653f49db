using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Hosting;

namespace Quorate.Http.Data;

/// <summary>Ends long polls and streams when a stop begins, because a web server waits for its open requests (joining.md §6).</summary>
internal static class LongRequest
{
    /// <summary>Lets the long requests of a route see the member's stop, in addition to that of the application.</summary>
    public static HttpRoute WithStop(HttpRoute route, StopRequest stop) =>
        route with
        {
            Handler = context =>
            {
                context.Features.Set(stop);
                return route.Handler(context);
            },
        };

    /// <summary>Sends a stream until the caller disconnects or the stop begins.</summary>
    public static async Task StreamAsync(HttpContext context, Func<CancellationToken, Task> send)
    {
        if (!await TryRunAsync(context, send).ConfigureAwait(false))
            await context.Response.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Polls for the time in the parameter <c>wait</c>. During a stop, a request gets only what is available at once.</summary>
    /// <param name="poll">Returns <see langword="null"/> if the time has passed. If it is canceled, it acquires nothing.</param>
    /// <exception cref="QuorateUnavailableException">The stop has ended the wait.</exception>
    public static async Task<T?> PollAsync<T>(HttpContext context, Func<TimeSpan, CancellationToken, Task<T?>> poll)
    {
        var wait = LeaseQuery.WaitOf(context);
        if (wait == TimeSpan.Zero)
            return await poll(wait, context.RequestAborted).ConfigureAwait(false);
        T? result = default;
        if (IsStopping(context))
            result = await poll(TimeSpan.Zero, context.RequestAborted).ConfigureAwait(false);
        else if (await TryRunAsync(context, async ended => result = await poll(wait, ended).ConfigureAwait(false)).ConfigureAwait(false))
            return result;
        return result
            ?? throw new QuorateUnavailableException("this instance is stopping; nothing was changed, so try again at another one");
    }

    /// <summary>Returns false if the stop has canceled the work.</summary>
    private static async Task<bool> TryRunAsync(HttpContext context, Func<CancellationToken, Task> work)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, ApplicationStopping(context));
        try
        {
            var running = work(ended.Token);
            if (await Task.WhenAny(running, context.Features.Get<StopRequest>()?.Begun ?? running).ConfigureAwait(false) != running)
                await ended.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (IsStopping(context))
        {
            return false;
        }
    }

    private static bool IsStopping(HttpContext context) =>
        ApplicationStopping(context).IsCancellationRequested || context.Features.Get<StopRequest>() is { Begun.IsCompleted: true };

    private static CancellationToken ApplicationStopping(HttpContext context) =>
        context.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
}
