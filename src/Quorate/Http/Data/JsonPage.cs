using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.Data;

/// <summary>Sends one page of a listing. Its field <c>next</c> is the parameter <c>from</c> of the request for the next page.</summary>
internal static class JsonPage
{
    /// <summary>The number of items after which a page ends, however few of them match.</summary>
    public const int MaxExamined = 2_000;

    public static async Task SendAsync<T>(
        HttpContext context,
        string field,
        IAsyncEnumerable<T> items,
        Func<T, string> positionOf,
        Action<Utf8JsonWriter, T> write,
        Func<T, bool>? matches = null
    )
    {
        int left = MapApi.LimitOf(context.Request.Query["limit"].ToString());
        int examined = 0;
        using var bytes = new MemoryStream();
        using var json = new Utf8JsonWriter(bytes, JsonText.WriterOptions);
        string? next = null;
        json.WriteStartObject();
        json.WriteStartArray(field);
        await foreach (var item in items.ConfigureAwait(false))
        {
            if (left == 0 || examined++ == MaxExamined || bytes.Length + json.BytesPending > MapApi.PageBytes)
            {
                next = positionOf(item);
                break;
            }
            if (matches?.Invoke(item) == false)
                continue;
            left--;
            json.WriteStartObject();
            write(json, item);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        if (next is not null)
            json.WriteString("next", next);
        json.WriteEndObject();
        json.Flush();
        bytes.WriteByte((byte)'\n');
        await Reply.BytesAsync(context, 200, bytes.ToArray(), "application/json").ConfigureAwait(false);
    }

    /// <summary>Gets the requested position in a listing whose positions are numbers.</summary>
    public static long NumberFrom(HttpContext context) =>
        context.Request.Query["from"].ToString() is not { Length: > 0 } text ? 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long from) ? from
        : throw InvalidPosition();

    /// <summary>Gets the requested position in a listing whose positions are bytes in hexadecimal.</summary>
    public static byte[] BytesFrom(HttpContext context)
    {
        string text = context.Request.Query["from"].ToString();
        return text.Length % 2 == 0 && text.All(char.IsAsciiHexDigit) ? Convert.FromHexString(text) : throw InvalidPosition();
    }

    public static FormatException InvalidPosition() => new("from: it must be the field 'next' of the previous page");
}
