using Microsoft.AspNetCore.Http;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>Runs data request handlers with a concurrency limit, which bounds their memory, and maps exceptions to status codes.</summary>
internal sealed class DataRequestRunner(RequestSlots slots)
{
    public DataRequestRunner(int max)
        : this(new RequestSlots(max)) { }

    public RequestDelegate Wrap(RequestDelegate answer) => context => RunAsync(context, answer);

    /// <param name="unavailable">Sends a response with the reason instead of a 503; null to send the 503.</param>
    public async Task RunAsync(HttpContext context, RequestDelegate answer, Func<HttpContext, string, Task>? unavailable = null)
    {
        using var slot = slots.TryTake(context);
        CallGate.Current = slot;
        try
        {
            if (slot is not null)
                await answer(context).ConfigureAwait(false);
            else
                await RefuseAsync(
                        context,
                        503,
                        $"too many concurrent requests (limit {slots.Max}); nothing was changed, so try again",
                        unavailable
                    )
                    .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            context.Abort(); // the caller has disconnected
        }
        catch (QuorateNotAllowedException error) when (HttpCaller.Of(context) is { Kind: CallerKind.User } caller)
        {
            var (code, reason) = !error.IsWrongLogin
                ? (403, error.Message)
                : (
                    503,
                    $"another member does not accept the sign-in of {caller.User.Name}: "
                        + "upgrade all members, and copy the users file to each"
                );
            await RefuseAsync(context, code, reason.ReplaceLineEndings(" "), unavailable).ConfigureAwait(false);
        }
        catch (ObjectDisposedException) // its message addresses the owner of a client, which the caller is not
        {
            await RefuseAsync(context, 503, "this member has stopped or restarted; try again", unavailable).ConfigureAwait(false);
        }
        catch (Exception error) when (StatusCodeOf(error) is { } code)
        {
            await RefuseAsync(context, code, error.Message.ReplaceLineEndings(" "), unavailable).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null for an unexpected exception, which is left to the HTTP server.</summary>
    private static int? StatusCodeOf(Exception error) =>
        error switch
        {
            BadHttpRequestException bad => bad.StatusCode,
            QuorateUnavailableException => 503,
            QuorateNotAllowedException => 503, // a member of an older release does not accept this member's login
            NoGroupException => 404,
            GossipGroupException => 400,
            PrimitiveInUseException or UndoRefusedException => 409,
            QuorateOutcomeUnknownException => 504,
            QuorateException => 502,
            FormatException or ArgumentException or InvalidOperationException => 400,
            _ => null,
        };

    private static Task RefuseAsync(HttpContext context, int code, string reason, Func<HttpContext, string, Task>? unavailable)
    {
        if (!context.Response.HasStarted)
            return code == 503 && unavailable is not null ? unavailable(context, reason) : Reply.ErrorAsync(context, code, reason);
        context.Abort(); // the response has started, so aborting is the only way to report the failure
        return Task.CompletedTask;
    }
}
