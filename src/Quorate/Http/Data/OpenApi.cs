using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.Data;

/// <summary>
/// Serves the OpenAPI description, with the prefix under which the member is mapped as its server URL. The routes are in openapi.json.
/// OpenApiTests generates schemas.json from the records of the responses.
/// </summary>
internal static class OpenApi
{
    public const string Path = "/api/openapi.json";

    public static Task HandleAsync(HttpContext context)
    {
        string asked = (context.Request.PathBase + context.Request.Path).ToUriComponent();
        string prefix = asked[..Math.Max(0, asked.LastIndexOf(Path, StringComparison.OrdinalIgnoreCase))];
        var description = JsonNode.Parse(EmbeddedFiles.Read("openapi.json"))!;
        description["servers"]![0]!["url"] = prefix.Length > 0 ? prefix : "/";
        foreach (var (name, schema) in JsonNode.Parse(EmbeddedFiles.Read("schemas.json"))!.AsObject())
            description["components"]!["schemas"]![name] = schema!.DeepClone();
        return Reply.TextAsync(context, 200, description + "\n", "application/json");
    }
}
