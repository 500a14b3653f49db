using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quorate.TestKit.Jute;
using static Quorate.Interop.Tests.Deploy.MonitoredCluster;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Checks the alert rules, the dashboard and the metrics that they use, with promtool and real members.</summary>
public sealed class MonitoringTests(MonitoredCluster cluster) : IClassFixture<MonitoredCluster>
{
    private const string RuleTests = "deploy/prometheus/alerts.test.yml";

    /// <summary>The labels that Prometheus adds to a target's series.</summary>
    private static readonly string[] s_targetLabels = ["job", "instance", "namespace", "cluster"];

    private static string[] Rules => Read("deploy/prometheus/alerts.yml").Split("- alert: ")[1..];

    /// <summary>Each case evaluates all rules. That takes about ten CPU seconds, beside the clusters of other classes.</summary>
    [NeedsFact(Needs.Promtool)]
    public void The_rule_tests_pass()
    {
        string file = Path.Combine(Checkout.Root, RuleTests);
        var (code, output, error) = ChildProcess.Run([Prerequisites.Promtool, "test", "rules", file], seconds: 300);
        Assert.True(code == 0, output + error);
    }

    [Fact]
    public void Every_alert_has_a_rule_test_and_a_section_in_the_guide()
    {
        string[] alerts = [.. Rules.Select(static rule => rule.Split('\n')[0])];
        Assert.Equal(alerts, Find(Read("docs/run/monitoring.md"), @"### (Quorate\w+)"));
        Assert.Equal(alerts, Find(Read(RuleTests), "alertname=\"(\\w+)\"").Distinct());
    }

    [Fact]
    public void Every_alert_on_a_single_event_also_covers_the_time_before_the_first_scrape() =>
        Assert.All(
            Rules.Where(static rule => Regex.IsMatch(rule, @"\b(increase|rate)\(.*> 0\b") && !Regex.IsMatch(rule, @"\n +for: ")),
            static rule => Assert.Contains("quorate_uptime_seconds", rule, StringComparison.Ordinal)
        );

    /// <summary>A static target with the labels of a pod replaces the discovery, which Debian's Prometheus lacks.</summary>
    [NeedsFact(Needs.Promtool)]
    public void The_documented_job_scrapes_a_member_whose_certificate_has_no_IP_address()
    {
        using var authority = new Authority();
        using var data = new TemporaryDirectory();
        string address = $"127.0.0.1:{Ports.Free()}";
        string certificate = authority.Issue("quorate", "quorate");
        string[] tls = ["--tls-certificate", certificate, "--tls-authority", authority.File, "--http", "https://" + address];
        using var member = ChildProcess.Start([
            TestedCommand.Path,
            "serve",
            "--storage",
            "memory",
            "--data",
            data.Path,
            "--zookeeper",
            "127.0.0.1:0",
            .. tls,
        ]);

        string job = Find(Read("docs/reference/hosting/deployment.md"), @"(?s)```yaml\n(scrape_configs:.*?)```").Single();
        string pod = "__meta_kubernetes_pod_label_app_kubernetes_io_name: quorate, __meta_kubernetes_pod_container_port_name: http";
        string discovery = $"scrape_interval: 1s\n    static_configs: [{{targets: ['{address}'], labels: {{{pod}}}}}]";
        job = Regex.Replace(job, @"kubernetes_sd_configs:\n.*", discovery);
        string config = authority.Write("prometheus.yml", Regex.Replace(job, "ca_file: .*", "ca_file: " + authority.File));
        string web = $"127.0.0.1:{Ports.Free()}";
        using var prometheus = ChildProcess.Start([
            Prerequisites.Prometheus,
            "--config.file=" + config,
            "--web.listen-address=" + web,
            "--storage.tsdb.path=" + Path.Join(authority.Directory, "samples"),
        ]);
        prometheus.WaitUntil(
            () =>
                ChildProcess
                    .Run([Prerequisites.Promtool, "query", "instant", "http://" + web, "quorate_uptime_seconds > 0"])
                    .Output.Contains("=>", StringComparison.Ordinal),
            "the member is scraped"
        );
    }

    [NeedsFact(Needs.Promtool)]
    public void Promtool_accepts_a_real_scrape() =>
        Run(
            "/bin/sh",
            "-c",
            "exec \"$0\" check metrics < \"$1\"",
            Prerequisites.Promtool,
            cluster.Authority.Write("scrape", cluster.Scrape())
        );

    [NeedsFact(Needs.Promtool)]
    public void Every_dashboard_query_parses()
    {
        var rules = DashboardQueries()
            .Select(
                static (query, i) =>
                    new { record = $"query{i}", expr = query.Expression.Replace("$__rate_interval", "1m", StringComparison.Ordinal) }
            );
        string file = JsonSerializer.Serialize(new { groups = new[] { new { name = "dashboard", rules } } });
        Run(Prerequisites.Promtool, "check", "rules", cluster.Authority.Write("dashboard.yml", file));
    }

    [Fact]
    public void Every_metric_and_label_in_the_rules_and_the_dashboard_is_exported()
    {
        var series = cluster.Scrape().Split('\n').ToLookup(static line => line.Split('{', ' ')[0]);
        Assert.All(Rules.Concat(DashboardQueries().Select(static query => query.Expression + " " + query.Legend)), text =>
        {
            string[] metrics = Find(text, @"\b((?:quorate|process|dotnet)_\w+)");
            Assert.NotEmpty(metrics);
            Assert.All(metrics, name => Assert.True(series.Contains(name), name + " is not exported"));
            var exported = metrics.SelectMany(name => series[name]).SelectMany(static line => Find(line, "(\\w+)=\""));
            string[] used =
            [
                .. Find(text, @"\b(?:by|on|without|ignoring) \((.*?)\)").SelectMany(static list => list.Split(", ")),
                .. Find(text, "(\\w+)(?:=|!=|=~|!~)\""),
                .. Find(text, @"\$labels\.(\w+)"),
                .. Find(text, @"\{\{(\w+)\}\}"),
            ];
            Assert.Empty(used.Except(exported).Except(s_targetLabels));
        });
    }

    [Fact]
    public void Requests_commits_and_syncs_are_measured_and_pings_are_not()
    {
        using var session = new RawSession(cluster.Members[0].Port, 30_000);
        session.CallOrThrow(Op.Ping, []);
        for (int i = 0; i < 3; i++)
            session.CallOrThrow(Op.GetData, Op.PathWatch("/", false));
        session.CallOrThrow(Op.Create, Op.CreateBody("/measured", [], Acl.Open, 0));
        Wait.Until(() => Requests("zookeeper", "write") == 1, "the write is counted");
        Assert.Equal(3, Requests("zookeeper", "read"));

        var (reads, writes) = (Requests("typed", "read"), Requests("typed", "write"));
        cluster.Send(0, "/api/maps/measured/key?group=orders", "1");
        cluster.Send(0, "/api/maps/measured/key?group=orders");
        Wait.Until(() => Requests("typed", "read") > reads && Requests("typed", "write") > writes, "the typed requests are counted");
        Assert.True(cluster.Metric(0, "quorate_request_duration_seconds_sum", "api=\"zookeeper\",type=\"read\"") > 0);
        Assert.True(cluster.Metric(0, "quorate_fsync_duration_seconds_sum") > 0);
        Assert.True(Enumerable.Range(0, 2).Sum(i => cluster.Metric(i, "quorate_commit_duration_seconds_sum")) > 0);

        double Requests(string api, string type) =>
            cluster.Metric(0, "quorate_request_duration_seconds_bucket", $"api=\"{api}\",type=\"{type}\",le=\"10\"");
    }

    [Fact]
    public void Every_member_shows_the_size_of_every_group_even_without_a_replica()
    {
        string[] groups = ["default", "solo"];
        foreach (string group in groups)
            for (int i = 0; i < 4; i++)
                cluster.Send(0, $"/api/maps/large/{i}?group={group}", $"\"{new string('x', 500_000)}\"");
        for (int i = 0; i < 2; i++)
        {
            Wait.Until(() => groups.All(g => cluster.Metric(i, "quorate_group_size_bytes", $"\"{g}\"") > 2e6), "the sizes are reported");
            string status = Run(TestedCommand.Path, "status", "--http", cluster.HttpOf(i));
            Assert.Matches("data .* 4 MB, 2 MB of it in the default group", status);
            Assert.Matches("solo .* 2 MB", status);
            Wait.Until(
                () =>
                    cluster.Metric(i, "quorate_snapshots_written_total") > 0 && cluster.Metric(i, "quorate_snapshots_size_bytes") > 500_000,
                "a snapshot of the data is counted"
            );
        }
    }

    [Fact]
    public void The_expiry_follows_a_reloaded_certificate_and_other_members_warn_of_it()
    {
        Assert.Equal(30, DaysLeft());
        cluster.Authority.Issue("member1", days: 2);
        Wait.Until(() => DaysLeft() == 2 && Warns(), "the certificate is due");
        cluster.Authority.Issue("member1", days: 90);
        Wait.Until(() => DaysLeft() == 90 && !Warns(), "the certificate is renewed");

        double DaysLeft() =>
            Math.Round(
                (
                    cluster.Metric(0, "quorate_certificate_expiry_timestamp_seconds", "\"member\"")
                    - DateTimeOffset.UtcNow.ToUnixTimeSeconds()
                ) / 86_400
            );
        bool Warns() =>
            JsonNode.Parse(cluster.Send(1, "/api/status"))!["summary"]!
                .ToString()
                .Contains("a TLS certificate of member 1 expires at", StringComparison.Ordinal);
    }

    private static IEnumerable<(string Expression, string Legend)> DashboardQueries()
    {
        var dashboard = JsonNode.Parse(Read("deploy/grafana/quorate.json"))!;
        foreach (var target in dashboard["panels"]!.AsArray().SelectMany(static panel => panel!["targets"]?.AsArray() ?? []))
            yield return (target!["expr"]!.ToString(), target["legendFormat"]?.ToString() ?? "");
        foreach (var variable in dashboard["templating"]!["list"]!.AsArray())
        foreach (string selector in Find(variable!["query"]!.ToString(), @"label_values\((.*), \w+\)"))
            yield return (selector, "");
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Checkout.Root, path));

    private static string[] Find(string text, string pattern) => [.. Regex.Matches(text, pattern).Select(static m => m.Groups[1].Value)];
}
