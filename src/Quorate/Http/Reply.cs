using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http;

/// <summary>Writes HTTP responses with a Content-Length. A response to HEAD has no body.</summary>
internal static class Reply
{
    public static Task TextAsync(HttpContext context, int code, string text, string type = "text/plain; charset=utf-8") =>
        BytesAsync(context, code, Encoding.UTF8.GetBytes(text), type);

    public static Task BytesAsync(HttpContext context, int code, ReadOnlyMemory<byte> bytes, string type)
    {
        context.Response.StatusCode = code;
        context.Response.ContentType = type;
        context.Response.ContentLength = bytes.Length;
        context.Response.Headers.XContentTypeOptions = "nosniff"; // stops browsers from rendering client data as HTML
        return HttpMethods.IsHead(context.Request.Method)
            ? Task.CompletedTask
            : context.Response.Body.WriteAsync(bytes, context.RequestAborted).AsTask();
    }

    public static Task JsonAsync(HttpContext context, ResponseJson response, int code = 200) =>
        BytesAsync(context, code, (byte[])[.. JsonLine.Of(response), (byte)'\n'], "application/json");

    /// <summary>Responds with 204 after a change, or with 404 and the reason why there was nothing to change.</summary>
    public static async Task DoneOrMissingAsync(HttpContext context, Task<bool> change, string missing)
    {
        if (await change.ConfigureAwait(false))
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        else
            await ErrorAsync(context, 404, missing).ConfigureAwait(false);
    }

    public static Task StatusAsync(HttpContext context, MemberStatus status) =>
        TextAsync(context, 200, JsonSerializer.Serialize(status, ApiJson.Default.MemberStatus) + "\n", "application/json");

    public static Task ErrorAsync(HttpContext context, int code, ApiError error) =>
        TextAsync(context, code, JsonSerializer.Serialize(error, ApiJson.Default.ApiError) + "\n", "application/json");

    /// <summary>
    /// Runs a handler. Responds with 400 if the request is malformed, and with the specified code if the member rejects it.
    /// </summary>
    public static async Task HandleAsync(HttpContext context, int refused, Func<Task> answer)
    {
        try
        {
            await answer().ConfigureAwait(false);
        }
        catch (FormatException error)
        {
            await ErrorAsync(context, 400, error.Message).ConfigureAwait(false);
        }
        catch (BadHttpRequestException error)
        {
            await ErrorAsync(context, error.StatusCode, error.Message).ConfigureAwait(false);
        }
        catch (QuorateException error) when (!context.Response.HasStarted)
        {
            await ErrorAsync(context, refused, ApiError.Of(error)).ConfigureAwait(false);
        }
        catch (QuorateException)
        {
            context.Abort(); // the response has started, so aborting is the only way to report the failure
        }
    }

    public static Task ErrorAsync(HttpContext context, int code, string error) => ErrorAsync(context, code, new ApiError(error, 0));
}
