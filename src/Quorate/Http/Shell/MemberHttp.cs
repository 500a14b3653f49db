using Microsoft.AspNetCore.Http;
using Quorate.Http.Data;
using Quorate.Shell;

namespace Quorate.Http;

/// <summary>
/// Everything that a member answers over HTTP, as routes: `quorate serve` and `app.MapQuorate()` map the same ones.
/// Each answer is a question to the member, which its main loop answers.
/// </summary>
internal static class MemberHttp
{
    /// <summary>The largest body that is read: a register's value.</summary>
    public const int MaxBodyBytes = Limits.MaxRegisterBytes;

    private const string PrometheusText = "text/plain; version=0.0.4; charset=utf-8";

    public static IReadOnlyList<HttpRoute> RoutesOf(IServed member)
    {
        var options = OptionsOf(member);
        var guard = ChangeGuard.Of(member, options);
        IReadOnlyList<HttpRoute> routes = member switch
        {
            RegisterGroup g => new RegisterApi(g, guard).Routes,
            RingGroup r => new RingApi(r, guard).Routes,
            _ => OfTree((QuorateMember)member, guard),
        };
        HttpRoute[] below = [.. routes, .. Common(member, MetricsOf(member))];
        return [new HttpRoute("/", HttpRoute.Reads, new StatusPage(below).AnswerAsync), .. below];
    }

    private static HttpRoute[] OfTree(QuorateMember member, ChangeGuard guard) =>
    [
        .. new TreeApi(member, guard).Routes, .. new DataApi(new MemberClient(member), guard, member.Memory).Routes,
        new("/health/safe-to-stop", HttpRoute.Reads, context => SafeToStopAsync(context, member)),
    ];

    public static QuorateOptions OptionsOf(IServed member) => MemberRunner.Of(member).Options;

    private static Func<string> MetricsOf(IServed member) => member switch
    {
        RegisterGroup g => () => GroupMetrics.Prometheus(g),
        RingGroup r => () => GroupMetrics.Prometheus(r),
        _ => () => QuorateMetrics.Prometheus((QuorateMember)member),
    };

    private static HttpRoute[] Common(IServed member, Func<string> metrics)
    {
        RequestDelegate ready = context =>
            Probe(context, member.IsLive && member.IsReady, "serving", member.IsLive && member.IsServing ? "catching up" : "not serving");
        return
        [
            new("/health", HttpRoute.Reads, ready),
            new("/health/live", HttpRoute.Reads, context => Probe(context, member.IsLive, "live", "the main loop does not turn")),
            new("/health/ready", HttpRoute.Reads, ready),
            new("/metrics", HttpRoute.Reads, context => Reply.TextAsync(context, 200, metrics(), PrometheusText)),
            new("/api/status", HttpRoute.Reads, context => StatusAsync(context, member)),
        ];
    }

    private static Task Probe(HttpContext context, bool holds, string yes, string no) =>
        Reply.TextAsync(context, holds ? 200 : 503, (holds ? yes : no) + "\n");

    private static Task SafeToStopAsync(HttpContext context, IServed member) => Reply.AnswerAsync(context, 503, async () =>
    {
        var status = await member.StatusAsync(context.RequestAborted).ConfigureAwait(false);
        await Probe(context, status.SafeToStop == true, "safe to stop", "not safe to stop: " + status.WhyNotSafeToStop)
            .ConfigureAwait(false);
    });

    public static Task StatusAsync(HttpContext context, IServed member) => Reply.AnswerAsync(context, 503, async () =>
    {
        var status = await member.StatusAsync(context.RequestAborted).ConfigureAwait(false);
        await Reply.StatusAsync(context, status).ConfigureAwait(false);
    });
}
