using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Http;
using Quorate.Http;
using Quorate.Lessons;
using Quorate.Lessons.Course;
using Quorate.Lessons.Runs;

namespace Quorate.Cli.Lessons;

/// <summary>Answers the requests of the lessons' page. Each request contains the whole script, so pages are independent.</summary>
internal sealed class LessonSite(LessonPlayer player)
{
    private const string Json = "application/json";

    private readonly SiteRules _site = new([]);
    private readonly Lock _playing = new();

    /// <summary>Starts a server on loopback. Throws <see cref="IOException"/> if the port is in use.</summary>
    public Task<HttpServer> ListenAsync(int port) =>
        HttpServer.StartAsync(new HttpEndpoint(Tls: false, new Address("127.0.0.1", port), Prefix: ""), AnswerAsync);

    private Task AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.ContentSecurityPolicy = LessonPage.Policy;
        string path = request.Path.Value ?? "/";
        if (!_site.IsOwnSite(request) || (path != "/" && SiteRules.IsFromAnotherSite(request)))
            return Reply.TextAsync(context, 403, "only the lessons' own page may send this request; open it at 127.0.0.1 or localhost\n");
        return (request.Method, path.Split('/')) switch
        {
            ("GET", [_, ""]) => Reply.TextAsync(context, 200, LessonPage.Served(), "text/html; charset=utf-8"),
            ("GET", [_, var name]) when LessonPage.Files.TryGetValue(name, out string? file) => Reply.TextAsync(
                context,
                200,
                file,
                TypeOf(name)
            ),
            ("GET", [_, "api", "lessons", var name]) when Curriculum.Lessons.FirstOrDefault(l => l.Name == name) is { } lesson =>
                Reply.TextAsync(context, 200, Exclusively(() => player.LessonJson(lesson)), Json),
            ("POST", [_, "api", "replay"]) => ReplayAsync(context),
            _ => Reply.TextAsync(context, 404, "the lessons have no such page\n"),
        };
    }

    private async Task ReplayAsync(HttpContext context)
    {
        byte[] script = new byte[RunLimits.MaxScriptBytes + 1];
        int length = await context
            .Request.Body.ReadAtLeastAsync(script, script.Length, throwOnEndOfStream: false, context.RequestAborted)
            .ConfigureAwait(false);
        string given = context.Request.Query["first"].FirstOrDefault() ?? "0";
        var (code, text, type) =
            length > RunLimits.MaxScriptBytes ? (413, $"a script can have at most {RunLimits.MaxScriptBytes} bytes\n", "text/plain")
            : !int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out int first)
                ? (400, "first must be a frame number\n", "text/plain")
            : (200, Exclusively(() => player.ReplayJson(Encoding.UTF8.GetString(script, 0, length), first)), Json);
        await Reply.TextAsync(context, code, text, type).ConfigureAwait(false);
    }

    private string Exclusively(Func<string> play)
    {
        lock (_playing)
            return play();
    }

    private static string TypeOf(string name) =>
        Path.GetExtension(name) switch
        {
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            _ => "image/svg+xml",
        };
}
