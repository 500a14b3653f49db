using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.WebConsole;

/// <summary>Serves the console's embedded files at <c>/console/VERSION/NAME</c>.</summary>
internal static class ConsoleAssets
{
    private const string ResourcePrefix = "console/";

    private static readonly SortedDictionary<string, byte[]> s_files = Load();

    /// <summary>Gets a hash of all files. It is part of their URLs, so browsers can cache them until the member is upgraded.</summary>
    public static string Version { get; } =
        Convert.ToHexStringLower(SHA256.HashData([.. s_files.Values.SelectMany(SHA256.HashData)]), 0, 6);

    public static IEnumerable<string> Names => s_files.Keys;

    public static Task HandleAsync(HttpContext context)
    {
        if (
            (context.Request.RouteValues["key"] as string)?.Split('/', 2) is not [var version, var name]
            || !s_files.TryGetValue(name, out byte[]? file)
        )
            return Reply.TextAsync(context, 404, "the console has no such file\n");
        // During an upgrade, a load balancer can take the page from one release and its files from another.
        context.Response.Headers.CacheControl = version == Version ? "private, max-age=31536000, immutable" : "no-store";
        context.Response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        return Reply.BytesAsync(
            context,
            200,
            file,
            Path.GetExtension(name) switch
            {
                ".js" => "text/javascript; charset=utf-8",
                ".css" => "text/css; charset=utf-8",
                ".svg" => "image/svg+xml",
                _ => "text/plain; charset=utf-8",
            }
        );
    }

    private static SortedDictionary<string, byte[]> Load()
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (string name in EmbeddedFiles.Names.Where(static name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal)))
            files[name[ResourcePrefix.Length..].Replace('\\', '/')] = EmbeddedFiles.Read(name);
        return files;
    }
}
