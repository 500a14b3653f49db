using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>Reads one page of a listing. Its field <c>next</c> is the parameter <c>from</c> of the request for the next page.</summary>
internal static class JsonPage
{
    /// <summary>The number of items after which a page ends, however few of them match.</summary>
    public const int MaxExamined = 2_000;

    /// <param name="describe">Returns null for an item that does not match.</param>
    public static async Task<(List<TJson> Items, string? Next)> ReadAsync<T, TJson>(
        HttpContext context,
        IAsyncEnumerable<T> items,
        Func<T, string> positionOf,
        Func<T, TJson?> describe
    )
        where TJson : ResponseJson
    {
        int limit = MapApi.LimitOf(context.Request.Query["limit"].ToString());
        var page = new List<TJson>();
        int examined = 0;
        long bytes = 0;
        await foreach (var item in items.ConfigureAwait(false))
        {
            if (page.Count == limit || examined++ == MaxExamined || bytes > MapApi.PageBytes)
                return (page, positionOf(item));
            if (describe(item) is not { } json)
                continue;
            page.Add(json);
            bytes += JsonLine.Of(json).Length + 1;
        }
        return (page, null);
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
