using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Http;
using static Quorate.Cli.Http.AdminJson;

namespace Quorate.Cli.Http;

/// <summary>
/// Answers the read-only commands of ZooKeeper's AdminServer. A failed command returns status 200 and a message in <c>error</c>.
/// </summary>
/// <param name="prefix">The path of the index, without a trailing slash.</param>
internal sealed class AdminCommands(ServerReports reports, PathString prefix) : IDisposable
{
    private const string NotServing = "This ZooKeeper instance is not currently serving requests";

    private static readonly (string Name, string Alias)[] s_commands =
    [
        ("leader", "lead"),
        ("monitor", "mntr"),
        ("ruok", "ruok"),
        ("server_stats", "srvr"),
        ("stats", "stat"),
    ];

    /// <summary>Limits the responses that list all connections, because each stays in memory until its client has read it.</summary>
    private readonly SemaphoreSlim _listings = new(2);

    public bool IsProbe(PathString path) => path == prefix.Add("/ruok");

    public async Task AnswerAsync(HttpContext context)
    {
        if (!context.Request.Path.StartsWithSegments(prefix, StringComparison.Ordinal, out var rest))
            await Reply.TextAsync(context, 404, $"not found; the commands are listed at {prefix}/\n");
        else if (rest.Value is not ['/', .. { Length: > 0 } asked])
            await Reply.TextAsync(context, 200, string.Concat(s_commands.Select(c => Link(c.Name))), "text/html; charset=utf-8");
        else if (Array.Find(s_commands, c => c.Name == asked || c.Alias == asked).Name is not { } name)
            await ReplyAsync(context, 200, asked, "Unknown command: " + asked, []);
        else if (name == "ruok")
            await ReplyAsync(context, 200, name, reports.IsServing ? null : NotServing, []);
        else
            await RunAsync(context, name, asked);
    }

    public void Dispose() => _listings.Dispose();

    private string Link(string name) => $"<a href=\"{WebUtility.HtmlEncode(prefix.ToString())}/{name}\">{name}</a>\n<br/>\n";

    private async Task RunAsync(HttpContext context, string name, string asked)
    {
        bool lists = name == "stats";
        if (lists)
            await _listings.WaitAsync(context.RequestAborted);
        try
        {
            // Without a quorum, ZooKeeper's monitor command fails with 500, which readiness checks can depend on.
            if (await reports.TakeAsync(lists, context.RequestAborted) is not { } report)
                await ReplyAsync(context, name == "monitor" ? 500 : 200, asked, NotServing, []);
            else if (name == "monitor")
                await ReplyAsync(context, 200, name, null, Monitor(report));
            else if (name != "leader")
                await ReplyAsync(context, 200, name, null, Statistics(report, lists));
            else if (report["server_state"] is "standalone" or "read-only")
                await ReplyAsync(context, 200, name, "server is not initialized", []);
            else
                await ReplyAsync(context, 200, name, null, Leader(report));
        }
        finally
        {
            if (lists)
                _listings.Release();
        }
    }

    private static Task ReplyAsync(HttpContext context, int status, string command, string? error, IEnumerable<(string, string)> values) =>
        Reply.TextAsync(context, status, Map([.. values, ("command", Text(command)), ("error", Text(error))]), "application/json");

    private static (string, string)[] Leader(ServerReport report) =>
        [
            ("is_leader", report["server_state"] == "leader" ? "true" : "false"),
            ("leader_id", Number(report.LeaderId)),
            ("leader_ip", Text(report.LeaderHost)),
        ];

    private static IEnumerable<(string, string)> Monitor(ServerReport report)
    {
        new ProcessMetrics().AddTo(report.Values);
        return report.Values.Select(static v => (v.Key, ServerReport.IsNumber(v.Key) ? v.Value : Text(v.Value)));
    }

    private static IEnumerable<(string, string)> Statistics(ServerReport report, bool withConnections)
    {
        string[] same = ["packets_sent", "packets_received", "outstanding_requests", "min_latency", "avg_latency", "max_latency", "uptime"];
        string unmeasured = Sizes("-1", "-1", "-1");
        yield return ("version", Text(report["version"]));
        yield return ("read_only", report["server_state"] == "read-only" ? "true" : "false");
        yield return (
            "server_stats",
            Map([
                .. same.Select(key => (key, report[key])),
                ("client_response_stats", unmeasured),
                ("provider_null", "false"),
                ("server_state", Text(report["server_state"])),
                ("data_dir_size", Number(report.SnapshotBytes)),
                ("log_dir_size", Number(report.JournalBytes)),
                ("last_processed_zxid", Number(report.Zxid)),
                ("num_alive_client_connections", report["num_alive_connections"]),
            ])
        );
        yield return ("client_response", unmeasured);
        if (report["server_state"] == "leader")
            yield return ("proposal_stats", Sizes(report["last_proposal_size"], report["min_proposal_size"], report["max_proposal_size"]));
        yield return ("node_count", report["znode_count"]);
        if (!withConnections)
            yield break;
        yield return ("connections", Connections(report, isSecure: false));
        yield return ("secure_connections", Connections(report, isSecure: true));
    }

    private static string Sizes(string last, string min, string max) =>
        Map([("last_buffer_size", last), ("min_buffer_size", min), ("max_buffer_size", max)]);

    private static string Connections(ServerReport report, bool isSecure) =>
        Items(
            report
                .Connections.Where(c => c.IsSecure == isSecure)
                .Select(static c =>
                    Map([
                        ("remote_socket_address", Text(c.Remote)),
                        ("interest_ops", c.IsReading ? "1" : "0"),
                        ("outstanding_requests", Number(c.Queued)),
                        ("packets_received", Number(c.Received)),
                        ("packets_sent", Number(c.Sent)),
                    ])
                )
        );
}

/// <summary>
/// Formats JSON with ZooKeeper's white space, which <see cref="Utf8JsonWriter"/> cannot produce. Health checks search the response for
/// text such as <c>"error" : null</c>.
/// </summary>
internal static class AdminJson
{
    public static string Text(string? value) => value is null ? "null" : $"\"{JsonEncodedText.Encode(value)}\"";

    public static string Number(long value) => value.ToString(System.Globalization.CultureInfo.InvariantCulture);

    public static string Map(IEnumerable<(string Name, string Json)> values) =>
        "{" + string.Join(',', values.Select(static v => $"\n{Text(v.Name)} : {v.Json}".ReplaceLineEndings("\n  "))) + "\n}";

    public static string Items(IEnumerable<string> items) => "[" + string.Join(',', items.Select(static item => " " + item)) + " ]";
}
