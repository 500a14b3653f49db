using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Quorate.Http;

/// <summary>Reads HTTP request bodies with a size limit.</summary>
internal static class RequestBody
{
    /// <summary>
    /// How much of an oversized body is read and discarded. A client that is still sending when the connection closes sees a reset instead
    /// of the error.
    /// </summary>
    public const int DroppedBytes = 64 * 1024 * 1024;

    /// <summary>Raises the server's limit, so that a body of more than <paramref name="max"/> bytes can be read.</summary>
    public static void AllowDropping(HttpContext context, int max)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = max + DroppedBytes;
    }

    /// <summary>Reads the body. Throws <see cref="BadHttpRequestException"/> (413) if it exceeds <paramref name="max"/> bytes.</summary>
    public static async Task<byte[]> ReadAsync(HttpContext context, int max)
    {
        AllowDropping(context, max);
        using var body = new MemoryStream();
        byte[] piece = ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            long length = 0;
            for (int read; (read = await context.Request.Body.ReadAsync(piece, context.RequestAborted).ConfigureAwait(false)) > 0; )
            {
                length += read;
                if (length <= max)
                    body.Write(piece, 0, read);
            }
            if (length > max)
                throw new BadHttpRequestException(
                    $"the request body exceeds the limit of {max} bytes",
                    StatusCodes.Status413PayloadTooLarge
                );
            return body.ToArray();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }
}
