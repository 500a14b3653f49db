using Microsoft.AspNetCore.Http;
using Quorate.Http;
using Quorate.Http.WebConsole;

namespace Quorate.Cli.Http;

/// <summary>Routes HTTP requests without ASP.NET Core routing, which requires a host.</summary>
internal sealed class PlainRouter(IReadOnlyList<HttpRoute> routes)
{
    public Task AnswerAsync(HttpContext context)
    {
        string path = context.Request.Path.Value is { Length: > 0 } asked ? asked : "/";
        HttpRoute[] there = [.. routes.Where(r => Matches(r, path))];
        if (there.Length == 0)
            return Reply.TextAsync(context, 404, ConsolePage.ListRoutes(routes));
        if (there.FirstOrDefault(r => r.Methods.Contains(context.Request.Method)) is not { } route)
        {
            context.Response.Headers.Allow = string.Join(", ", there.SelectMany(r => r.Methods));
            return Reply.TextAsync(context, 405, "method not allowed\n");
        }
        if (route.Folder is { } before)
            context.Request.RouteValues["key"] = path[before.Length..];
        return route.Handler(context);
    }

    private static bool Matches(HttpRoute route, string path) =>
        route.Folder is { } folder ? path.StartsWith(folder, StringComparison.Ordinal) : route.Path == path;
}
