using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Http.Data;
using Quorate.Http.SignIn;
using Quorate.Http.WebConsole;
using Quorate.Shell;

namespace Quorate.Http;

/// <summary>Builds a member's HTTP routes. <c>quorate serve</c> and <c>app.MapQuorate()</c> map the same routes.</summary>
internal static class MemberHttp
{
    /// <summary>The largest body that is read: a register's value.</summary>
    public const int MaxBodyBytes = Limits.MaxRegisterBytes;

    private const string PrometheusText = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>Gets all routes of a member, each behind the access gate.</summary>
    public static IReadOnlyList<HttpRoute> RoutesOf(IServed member)
    {
        Client.Preloading.LoadReferences(typeof(MemberHttp).Assembly, isComplete: true);
        IReadOnlyList<HttpRoute> routes = member switch
        {
            RegisterGroup g => new RegisterApi(g).Routes,
            RingGroup r => new RingApi(r).Routes,
            _ => OfTree((QuorateMember)member),
        };
        var access = HttpAccess.Of(member, OptionsOf(member));
        var login = new LoginApi(access, OptionsOf(member), () => (member as QuorateMember)?.Users);
        HttpRoute[] below = [.. routes, login.Route, .. Common(member, MetricsOf(member))];
        return [.. new ConsolePage(below).Routes.Concat(below).Select(access.Guard)];
    }

    private static HttpRoute[] OfTree(QuorateMember member) =>
        [
            .. new AdminApi(member).Routes,
            .. new DataApi(member).Routes.Select(route => LongRequest.WithStop(route, MemberRunner.Of(member).Stop)),
            new("/health/safe-to-stop", context => SafeToStopAsync(context, member)),
            .. new Topology.TopologyApi(member).Routes,
        ];

    public static QuorateOptions OptionsOf(IServed member) => MemberRunner.Of(member).Options;

    private static Func<TimeSpan, string> MetricsOf(IServed member) =>
        member switch
        {
            RegisterGroup g => _ => GroupMetrics.Prometheus(g),
            RingGroup r => _ => GroupMetrics.Prometheus(r),
            _ => turnWindow => QuorateMetrics.Prometheus((QuorateMember)member, turnWindow),
        };

    private static HttpRoute[] Common(IServed member, Func<TimeSpan, string> metrics)
    {
        var overview = new Overview.OverviewApi(member);
        RequestDelegate ready = context =>
            Probe(context, member.IsLive && member.IsReady, "serving", member.IsLive && member.IsServing ? "catching up" : "not serving");
        return
        [
            new("/health", ready),
            new("/health/live", context => Probe(context, member.IsLive, "live", "the event loop is stalled or stopped")),
            new("/health/ready", ready),
            new("/metrics", context => MetricsAsync(context, metrics)),
            new("/api/status", overview.StatusAsync),
            new("/api/overview", overview.OverviewAsync),
        ];
    }

    private static Task MetricsAsync(HttpContext context, Func<TimeSpan, string> metrics)
    {
        string? text = context.Request.Query["turnWindow"];
        var longest = BusiestTurnMetrics.MaxWindow;
        return (text is null ? BusiestTurnMetrics.DefaultWindow : QueryDurations.Parse(text)) is { } window && window <= longest
            ? Reply.TextAsync(context, 200, metrics(window), PrometheusText)
            : Reply.TextAsync(context, 400, $"turnWindow must be a duration from 1ms to {longest.TotalMinutes}min, such as 15s\n");
    }

    private static Task Probe(HttpContext context, bool holds, string yes, string no) =>
        Reply.TextAsync(context, holds ? 200 : 503, (holds ? yes : no) + "\n");

    private static async Task<MemberStatus> StatusForAsync(HttpContext context, IServed member)
    {
        var status = await member.StatusAsync(context.RequestAborted).ConfigureAwait(false);
        bool isTrusted = HttpAccess.IsLocal(context) || HttpCaller.Of(context).MayAdminister;
        return isTrusted ? HostSettingsStatus.WithKeys(status, (member as QuorateMember)?.SettingsMap) : status;
    }

    private static Task SafeToStopAsync(HttpContext context, IServed member) => Reply.HandleAsync(context, 503, async () =>
        {
            var status = await StatusForAsync(context, member).ConfigureAwait(false);
            await Probe(context, status.SafeToStop == true, "safe to stop", "not safe to stop: " + status.WhyNotSafeToStop)
                .ConfigureAwait(false);
        });

    public static Task StatusAsync(HttpContext context, IServed member) => Reply.HandleAsync(context, 503, async () =>
        {
            var status = await StatusForAsync(context, member).ConfigureAwait(false);
            await Reply.StatusAsync(context, status).ConfigureAwait(false);
        });
}
