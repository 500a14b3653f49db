using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http;

/// <summary>An answer with its length; a HEAD gets no body.</summary>
internal static class Reply
{
    public static Task TextAsync(HttpContext context, int code, string text, string type = "text/plain; charset=utf-8") =>
        BytesAsync(context, code, Encoding.UTF8.GetBytes(text), type);

    public static Task BytesAsync(HttpContext context, int code, ReadOnlyMemory<byte> bytes, string type)
    {
        context.Response.StatusCode = code;
        context.Response.ContentType = type;
        context.Response.ContentLength = bytes.Length;
        context.Response.Headers.XContentTypeOptions = "nosniff"; // names and data come from clients: no browser may take them for a page
        return HttpMethods.IsHead(context.Request.Method) ? Task.CompletedTask
            : context.Response.Body.WriteAsync(bytes, context.RequestAborted).AsTask();
    }

    public static Task StatusAsync(HttpContext context, MemberStatus status) =>
        TextAsync(context, 200, JsonSerializer.Serialize(status, ApiJson.Default.MemberStatus) + "\n", "application/json");

    public static Task RefuseAsync(HttpContext context, int code, ApiError error) =>
        TextAsync(context, code, JsonSerializer.Serialize(error, ApiJson.Default.ApiError) + "\n", "application/json");

    /// <summary>
    /// Answers. What is wrong with the request, or with the member, is an answer, too: 400 for what nobody can read, and the given code for
    /// what the member refuses.
    /// </summary>
    public static async Task AnswerAsync(HttpContext context, int refused, Func<Task> answer)
    {
        try
        {
            await answer().ConfigureAwait(false);
        }
        catch (FormatException error)
        {
            await RefuseAsync(context, 400, error.Message).ConfigureAwait(false);
        }
        catch (BadHttpRequestException error)
        {
            await RefuseAsync(context, error.StatusCode, error.Message).ConfigureAwait(false);
        }
        catch (QuorateException error) when (!context.Response.HasStarted)
        {
            await RefuseAsync(context, refused, error.Message).ConfigureAwait(false);
        }
        catch (QuorateException)
        {
            context.Abort(); // in the middle of a body nothing can be said, but that it is not whole
        }
    }

    public static Task RefuseAsync(HttpContext context, int code, string error) => RefuseAsync(context, code, new ApiError(error, 0));
}
