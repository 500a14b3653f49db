using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http;

/// <summary>
/// Serves the status page at the root to callers that accept HTML, and a list of routes to others. The page is a single document with
/// inline style and script. Its content security policy allows only those two by hash, so that names from the cluster cannot inject code.
/// </summary>
internal sealed class StatusPage(IReadOnlyList<HttpRoute> routes)
{
    private static readonly Lazy<(byte[] Html, string Policy)> s_page = new(Build);

    /// <summary>Returns a line that lists the GET routes.</summary>
    public static string ListRoutes(IEnumerable<HttpRoute> routes)
    {
        string[] paths = [.. routes.Where(r => r.Path != "/" && r.Methods.Contains(HttpMethods.Get)).Select(r => r.DisplayPath)];
        return $"available routes: {string.Join(", ", paths[..^1])} and {paths[^1]}\n";
    }

    public Task HandleAsync(HttpContext context)
    {
        context.Response.Headers.Vary = "Accept";
        if (!context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase))
            return Reply.TextAsync(context, 200, ListRoutes(routes));
        string path = (context.Request.PathBase + context.Request.Path).Value!;
        if (!path.EndsWith('/'))
        {
            // The page uses relative URLs, so its address must end with a slash. The redirect is relative because a proxy may have remapped
            // it.
            context.Response.StatusCode = 302;
            context.Response.Headers.Location = Uri.EscapeDataString(path[(path.LastIndexOf('/') + 1)..]) + "/";
            return Task.CompletedTask;
        }
        context.Response.Headers.ContentSecurityPolicy = s_page.Value.Policy;
        context.Response.Headers.CacheControl = "no-cache";
        context.Response.Headers["Referrer-Policy"] = "no-referrer";
        return Reply.BytesAsync(context, 200, s_page.Value.Html, "text/html; charset=utf-8");
    }

    private static (byte[] Html, string Policy) Build()
    {
        string style = Read("page.css"), script = Read("page.js");
        string html = Read("index.html").Replace("{{page.css}}", style, StringComparison.Ordinal)
            .Replace("{{page.js}}", script, StringComparison.Ordinal);
        string policy = $"default-src 'none'; connect-src 'self'; img-src data:; style-src {DigestOf(style)}; "
            + $"script-src {DigestOf(script)}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
        return (Encoding.UTF8.GetBytes(html), policy);
    }

    private static string DigestOf(string text) => $"'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}'";

    /// <summary>Reads an embedded file from the Page folder.</summary>
    internal static string Read(string name)
    {
        using var stream = typeof(StatusPage).Assembly.GetManifestResourceStream("Quorate.Http.Page." + name)
            ?? throw new InvalidOperationException($"{name} is not in the assembly");
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
