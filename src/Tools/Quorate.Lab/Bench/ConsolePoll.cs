using System.Text.Json.Nodes;

namespace Quorate.Lab.Bench;

/// <summary>The last response of a refresh, and the seconds until the next refresh.</summary>
internal sealed record PollResult(JsonNode Body, double RefreshSeconds)
{
    public string? Next => Body["next"]?.ToString();
}

/// <summary>Sends the requests of one <c>usePoll</c> call of the web console.</summary>
internal sealed record ConsolePoll(string Url)
{
    private const int DefaultSeconds = 2;
    private const int PageSize = 50;
    private const int MaxCost = 30;
    private const int PartitionsPerCost = 16;

    /// <summary>Gets the parameter in which a refresh repeats a value of the previous response.</summary>
    public (string Parameter, Func<JsonNode, JsonNode?> Value)? Echo { get; init; }

    /// <summary>Gets the field with the rows, if several requests fill one page, as in views/maps/requests.js.</summary>
    public string? Rows { get; init; }

    /// <summary>Gets the number of partitions that a request reaches, unless the response reports it.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>Gets the number of consecutive responses that one page joins, as in views/clients/clients.js.</summary>
    public int MaxPages { get; init; } = 1;

    public async Task<PollResult> RefreshAsync(Func<string, Task<JsonNode>> get, PollResult? previous = null, string? from = null)
    {
        if (Rows is not null)
            return await FillPageAsync(get, Rows, from);
        string url = previous is not null && Echo is { } echo ? With(Url, echo.Parameter, echo.Value(previous.Body)?.ToString()) : Url;
        double seconds = 0;
        for (int pages = 1; ; pages++)
        {
            var body = await get(With(url, "from", from));
            seconds += (double?)body["refreshSeconds"] ?? DefaultSeconds;
            if (pages == MaxPages || (from = (string?)body["next"]) is null)
                return new PollResult(body, seconds);
        }
    }

    private async Task<PollResult> FillPageAsync(Func<string, Task<JsonNode>> get, string rowsField, string? from)
    {
        for (int rows = 0, cost = 0; ; )
        {
            var body = await get(With(With(Url, "from", from), "limit", $"{PageSize - rows}"));
            rows += body[rowsField]!.AsArray().Count;
            cost += 1 + (((int?)body["partitions"] ?? Partitions) / PartitionsPerCost);
            from = (string?)body["next"];
            if (from is null || rows == PageSize || cost >= MaxCost)
                return new PollResult(body, DefaultSeconds * cost);
        }
    }

    private static string With(string url, string parameter, string? value) =>
        value is null ? url : $"{url}{(url.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{parameter}={Uri.EscapeDataString(value)}";
}
