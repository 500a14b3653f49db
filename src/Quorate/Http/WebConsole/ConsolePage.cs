using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.WebConsole;

/// <summary>
/// Serves the console's page to callers that accept HTML, and a list of routes to others (docs/internals/design/console.md §1).
/// </summary>
internal sealed class ConsolePage(IReadOnlyList<HttpRoute> routes)
{
    private readonly Lazy<(byte[] Html, string Policy)> _page = new(() => Build(routes));

    public HttpRoute[] Routes => [new("/", HandleAsync), new("/console/" + HttpRoute.CatchAll, ConsoleAssets.HandleAsync)];

    /// <summary>Returns a line that lists the GET routes of the API.</summary>
    public static string ListRoutes(IEnumerable<HttpRoute> routes)
    {
        var api = routes.Where(r => r.Path != "/" && r.Folder != "/console/");
        string[] paths = [.. api.Where(r => r.Methods.Contains(HttpMethods.Get)).Select(r => r.DisplayPath)];
        return $"available routes: {string.Join(", ", paths[..^1])} and {paths[^1]}\n";
    }

    private Task HandleAsync(HttpContext context)
    {
        var headers = context.Response.Headers;
        headers.Vary = "Accept";
        if (!context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase))
            return Reply.TextAsync(context, 200, ListRoutes(routes));
        string path = (context.Request.PathBase + context.Request.Path).Value!;
        if (!path.EndsWith('/'))
        {
            // The page uses relative URLs, so its address must end with a slash. The redirect is relative because a proxy may have remapped
            // it.
            context.Response.StatusCode = 302;
            headers.Location = Uri.EscapeDataString(path[(path.LastIndexOf('/') + 1)..]) + "/";
            return Task.CompletedTask;
        }
        headers.ContentSecurityPolicy = _page.Value.Policy;
        headers.CacheControl = "no-cache";
        headers["Referrer-Policy"] = "same-origin";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        return Reply.BytesAsync(context, 200, _page.Value.Html, "text/html; charset=utf-8");
    }

    private static (byte[] Html, string Policy) Build(IReadOnlyList<HttpRoute> routes)
    {
        string assets = "./console/" + ConsoleAssets.Version;
        string vendor = assets + "/vendor";
        string imports =
            $$$"""{"imports":{"preact":"{{{vendor}}}/preact.js","preact/hooks":"{{{vendor}}}/hooks.js","marked":"{{{vendor}}}/marked.js"}}""";
        var styles = ConsoleAssets
            .Names.Where(static name => name.EndsWith(".css", StringComparison.Ordinal))
            .Select(name => $"""<link rel="stylesheet" href="{assets}/{name}">""");
        var html = new StringBuilder(EmbeddedFiles.ReadText("index.html"))
            .Replace("{{assets}}", assets)
            .Replace("{{imports}}", imports)
            .Replace("{{styles}}", string.Join('\n', styles))
            .Replace("{{hasData}}", routes.Any(static route => route.Path == "/api/primitives") ? "true" : "false");
        string importsHash = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(imports)));
        string policy =
            "default-src 'none'; connect-src 'self'; img-src 'self'; style-src 'self'; "
            + $"script-src 'self' 'sha256-{importsHash}'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";
        return (Encoding.UTF8.GetBytes(html.ToString()), policy);
    }
}
