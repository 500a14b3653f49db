using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Quorate.Commands;
using Quorate.Doors;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Shell;

namespace Quorate.Cli.Http;

/// <summary>Runs the listeners for ZooKeeper's AdminServer commands and Prometheus metrics. They serve no other route.</summary>
internal sealed class MonitoringPorts : IAsyncDisposable
{
    private readonly QuorateMember _member;
    private readonly ServerReports _reports;
    private readonly AdminCommands _commands;
    private HttpServer? _admin;
    private HttpServer? _prometheus;

    public MonitoringPorts(QuorateMember member)
    {
        _member = member;
        _reports = new ServerReports(member);
        _commands = new AdminCommands(_reports, new PathString(member.Options.Compatibility.AdminServerPath.TrimEnd('/')));
    }

    /// <summary>Gets the bound addresses, as they appear in the <c>ready:</c> line.</summary>
    public string Bound =>
        (_admin is null ? "" : " admin=" + _admin.Bound) + (_prometheus is null ? "" : " prometheus=" + _prometheus.Bound);

    private IEventLog EventLog => MemberRunner.Of(_member).EventLog;

    /// <summary>Throws if the Prometheus port is busy, before the member touches any data.</summary>
    public static void Check(QuorateOptions options)
    {
        if (Address.Parse(options.Compatibility.Prometheus, out _) is { } address && Listening.Validate("prometheus", address) is { } busy)
            throw new CommandException(busy);
    }

    /// <summary>Opens the configured ports. Like a server of a ZooKeeper ensemble, the member can run without its AdminServer.</summary>
    public async Task StartAsync()
    {
        var options = _member.Options.Compatibility;
        var metrics = new ZooKeeperMetrics(_member, _reports);
        _prometheus = await OpenAsync("prometheus", options.Prometheus, metrics.AnswerAsync, static path => path == ZooKeeperMetrics.Route);
        try
        {
            _admin = await OpenAsync("adminServer", options.AdminServer, _commands.AnswerAsync, _commands.IsProbe);
        }
        catch (CommandException busy)
        {
            EventLog.Log(
                LogEvent.Setting,
                Severity.Warning,
                $"{busy.Message}. The member runs without the AdminServer; to get it, choose another port"
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(new[] { _admin, _prometheus }.OfType<HttpServer>().Select(static server => server.DisposeAsync().AsTask()));
        _commands.Dispose();
        _reports.Dispose();
    }

    private async Task<HttpServer?> OpenAsync(string setting, string text, RequestDelegate answer, Func<PathString, bool> isProbe)
    {
        if (Address.Parse(text, out _) is not { } address)
            return null;
        if (Listening.Validate(setting, address) is { } busy)
            throw new CommandException(busy);
        // Everything here is monitoring data, so it passes the access gate as the operation that reads the metrics.
        var route = HttpAccess
            .Of(_member, _member.Options)
            .Guard(new HttpRoute(ZooKeeperMetrics.Route, context => Reply.HandleAsync(context, 503, () => answer(context))));
        try
        {
            var hosts = IPAddress.TryParse(address.Host, out var number) ? [number] : await Dns.GetHostAddressesAsync(address.Host);
            var host = hosts.OrderBy(static h => h.AddressFamily != AddressFamily.InterNetwork).First(); // Java prefers IPv4 too
            var place = new HttpEndpoint(Tls: false, address with { Host = host.ToString() }, "");
            return await HttpServer.StartAsync(place, context => AnswerAsync(route, context), null, EventLog, isProbe);
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            throw new CommandException($"{setting}: cannot listen on {address}: {failed.GetBaseException().Message}");
        }
    }

    private static Task AnswerAsync(HttpRoute route, HttpContext context)
    {
        if (route.Methods.Contains(context.Request.Method))
            return route.Handler(context);
        context.Response.Headers.Allow = string.Join(", ", route.Methods);
        return Reply.TextAsync(context, 405, "method not allowed\n");
    }
}
