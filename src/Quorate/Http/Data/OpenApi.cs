using Microsoft.AspNetCore.Http;

namespace Quorate.Http.Data;

/// <summary>Serves the OpenAPI description, with the prefix under which the member is mapped as its server URL.</summary>
internal static class OpenApi
{
    public const string Path = "/api/openapi.json";

    public static Task HandleAsync(HttpContext context)
    {
        string asked = (context.Request.PathBase + context.Request.Path).ToUriComponent();
        string prefix = asked[..Math.Max(0, asked.LastIndexOf(Path, StringComparison.OrdinalIgnoreCase))];
        string text = EmbeddedFiles.ReadText("openapi.json");
        if (prefix.Length > 0)
            text = text.Replace("\"url\": \"/\"", $"\"url\": \"{prefix}\"", StringComparison.Ordinal);
        return Reply.TextAsync(context, 200, text, "application/json");
    }
}
