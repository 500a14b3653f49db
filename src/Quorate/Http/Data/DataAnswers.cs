using Microsoft.AspNetCore.Http;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>
/// Runs answers for maps and counters: only so many at a time, which bounds their memory, and with a code for each thing that can go wrong.
/// </summary>
/// <param name="most">How many at a time.</param>
internal sealed class DataAnswers(int most)
{
    private int _running;

    public RequestDelegate Of(RequestDelegate answer) => context => RunAsync(context, answer);

    /// <param name="context">The request.</param>
    /// <param name="answer">Answers it.</param>
    /// <param name="unavailable">Sends the response, with the reason, in place of a 503; null: the 503 is sent.</param>
    public async Task RunAsync(HttpContext context, RequestDelegate answer, Func<HttpContext, string, Task>? unavailable = null)
    {
        try
        {
            if (Interlocked.Increment(ref _running) <= most) await answer(context).ConfigureAwait(false);
            else await RefuseAsync(context, 503, $"{most} others are asking now: nothing happened; try again", unavailable)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            context.Abort(); // whoever asked has gone
        }
        catch (Exception error) when (CodeOf(error) is { } code)
        {
            await RefuseAsync(context, code, error.Message.ReplaceLineEndings(" "), unavailable).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    /// <summary>Null: a fault of ours, which the server tells in its own way.</summary>
    private static int? CodeOf(Exception error) => error switch
    {
        BadHttpRequestException bad => bad.StatusCode,
        ObjectDisposedException or QuorateUnavailableException => 503,
        QuorateNotAllowedException => 503, // a member of an older release does not accept this member's login
        NoGroupException => 404,
        GossipGroupException => 400,
        QuorateOutcomeUnknownException => 504,
        QuorateException => 502,
        FormatException or ArgumentException or InvalidOperationException => 400,
        _ => null,
    };

    private static Task RefuseAsync(HttpContext context, int code, string reason, Func<HttpContext, string, Task>? unavailable)
    {
        if (!context.Response.HasStarted)
            return code == 503 && unavailable is not null ? unavailable(context, reason) : Reply.RefuseAsync(context, code, reason);
        context.Abort(); // in the middle of an answer nothing can be said, but that it is not whole
        return Task.CompletedTask;
    }
}
