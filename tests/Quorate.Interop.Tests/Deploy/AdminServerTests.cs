using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using System.Text.Json;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Checks ZooKeeper's AdminServer commands and Prometheus port.</summary>
public sealed class AdminServerTests
{
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false });
    private static readonly string[] s_jetty = ["server", "servlet", "security", "util", "util-ajax", "http", "io"];
    private static readonly string[] s_unmeasured =
    [
        "auth_failed_count",
        "fsync_threshold_exceed_count",
        "non_mtlslocal_conn_count",
        "non_mtlsremote_conn_count",
    ];

    private readonly string _admin = $"127.0.0.1:{Ports.Free()}",
        _metrics = $"127.0.0.1:{Ports.Free()}";

    [NeedsFact(Needs.ZooKeeper)]
    public void The_commands_answer_as_those_of_a_real_server()
    {
        using var all = ProcessCluster.Start(1, new ClusterOptions { Settings = ["adminServer=" + _admin] });
        var (port, admin, directory) = (Ports.Free(), Ports.Free(), all[0].Directory + "/real");
        File.WriteAllText(
            directory + ".cfg",
            $"dataDir={directory}\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
                + $"admin.serverAddress=127.0.0.1\nadmin.serverPort={admin}\n"
        );
        string jars = Java.ZooKeeper38 + string.Concat(s_jetty.Select(name => $":/usr/share/java/jetty9-{name}.jar"));
        using var real = ChildProcess.Start([.. Java.Command(jars), "org.apache.zookeeper.server.ZooKeeperServerMain", directory + ".cfg"]);
        (int Status, string Body) Real(string name) => Get($"127.0.0.1:{admin}/commands/{name}");
        Wait.Until(() => Real("ruok").Body.Contains("null") && Command("ruok").Body.Contains("null"), "both servers are ready");
        using TcpClient ours = new("127.0.0.1", all[0].Port),
            theirs = new("127.0.0.1", port);
        Wait.Until(() => Real("stat").Body.Contains("interest_ops") && Command("stat").Body.Contains("interest_ops"), "both list a client");

        Assert.All("ruok unknown ruok/".Split(' '), name => Assert.Equal(Real(name), Command(name)));
        Assert.All("leader lead srvr server_stats stat stats".Split(' '), name =>
            Assert.Equal(Shape(Real(name).Body), Shape(Command(name).Body))
        );
        Assert.All("mntr monitor".Split(' '), name =>
            Assert.Equal(
                "applied_index commit_index state_digest term",
                string.Join(' ', Shape(Command(name).Body).Except(Shape(Real(name).Body)).Select(line => line.Split(' ')[0]))
            )
        );
        Assert.Subset(Real("").Body.Split('\n').ToHashSet(), Command("").Body.Split('\n').ToHashSet());
    }

    [NeedsFact(Needs.Promtool)]
    public void The_ports_follow_the_quorum_and_serve_nothing_else()
    {
        using var all = ProcessCluster.Create(2, new ClusterOptions { Settings = ["adminServer=" + _admin] });
        all[0].Arguments = ["--set", "prometheus=" + _metrics];
        all[0].Start();
        Wait.Until(() => Command("ruok").Status == 200, "the AdminServer listens");
        Assert.All("ruok srvr stat leader mntr".Split(' '), name =>
            Assert.Equal(
                (
                    name == "mntr" ? 500 : 200,
                    $"{{\n  \"command\" : \"{name}\",\n  \"error\" : \"This ZooKeeper instance is not currently serving requests\"\n}}"
                ),
                Command(name)
            )
        );
        Assert.Contains("\nelection_time_count 0\n", Get(_metrics + "/metrics").Body);

        all[1].Start();
        Wait.Until(() => all[1].Process.Output.Contains("The member runs without the AdminServer"), "the busy port is reported");
        all.WaitUntilAllServe();
        Wait.Until(
            () => Command("leader").Body.Contains($"\"leader_id\" : {all.Leader().Id},\n  \"leader_ip\" : \"127.0.0.1\""),
            "a leader"
        );
        Assert.All(all.Leader().FourLetterWord("mntr").TrimEnd().Split('\n'), line =>
            Assert.Matches(@"^zk_((version|server_state|peer_state)\t.+|\w+\t-?\d+(\.\d+)?)$", line)
        );
        string scrape = Get(_metrics + "/metrics").Body,
            file = Path.Combine(all[0].Directory, "scrape");
        Assert.All("znode_count approximate_data_size election_time_count open_file_descriptor_count fsynctime_count".Split(' '), name =>
            Assert.Matches($"\n{name} [1-9]", scrape)
        );
        File.WriteAllText(file, scrape);
        var (code, _, error) = ChildProcess.Run(["/bin/sh", "-c", "exec \"$0\" check metrics < \"$1\"", Prerequisites.Promtool, file]);
        Assert.True(code == 0, error);

        Assert.All(
            [_admin + "/", _admin + "/api/status", _admin + "/metrics", _metrics + "/api/maps/m", _metrics + "/commands/ruok"],
            url => Assert.Equal(404, Get(url).Status)
        );
        Assert.Equal(405, Get(_admin + "/commands/ruok", HttpMethod.Post).Status);
        Assert.Equal(414, Command(new string('x', 33_000)).Status);
        all[1].Kill();
        Wait.Until(() => Command("ruok").Body.Contains("not currently serving"), "the lost quorum shows");
    }

    [Fact]
    public void An_ensemble_of_one_reports_the_values_of_a_leader()
    {
        string directory = Scratch.NewDirectory();
        File.WriteAllText(directory + "/myid", "0");
        File.WriteAllText(
            directory + "/zoo.cfg",
            $"dataDir={directory}\ninitLimit=5\nsyncLimit=5\nstandaloneEnabled=false\n"
                + $"server.0=127.0.0.1:{Ports.Free()}:{Ports.Free()};127.0.0.1:{Ports.Free()}\n"
        );
        using var member = ChildProcess.Start([
            TestedCommand.Path,
            "serve",
            "--zoo-cfg",
            directory + "/zoo.cfg",
            "--set",
            "adminServer=" + _admin,
            "--set",
            ClusterOptions.SmallSegments,
        ]);
        Wait.Until(() => Command("leader").Body.Contains("\"leader_id\" : 0,"), "the server leads");
        Assert.Contains("proposal_stats last_buffer_size Number", Shape(Command("srvr").Body));
        Assert.Contains("peer_state String", Shape(Command("mntr").Body));
    }

    [Fact]
    public void A_busy_Prometheus_port_stops_the_start()
    {
        using var busy = new TcpListener(IPEndPoint.Parse(_metrics));
        busy.Start();
        using var all = ProcessCluster.Create(1, new ClusterOptions { Settings = ["prometheus=" + _metrics] });
        var (code, _, error) = ChildProcess.Run(all[0].Command());
        Assert.True(code == 2 && error.Contains($"prometheus: {_metrics} is in use"), error);
    }

    /// <summary>Sends a request. The status is 0 if the port is not open.</summary>
    internal static (int Status, string Body) Get(string url, HttpMethod? method = null)
    {
        try
        {
            using var request = new HttpRequestMessage(method ?? HttpMethod.Get, "http://" + url);
            using var response = s_http.Send(request);
            using var body = new StreamReader(response.Content.ReadAsStream());
            return ((int)response.StatusCode, body.ReadToEnd());
        }
        catch (HttpRequestException closed) when (closed.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return (0, "");
        }
    }

    private (int Status, string Body) Command(string name) => Get($"{_admin}/commands/{name}");

    private static string[] Shape(string json) => [.. Shape(JsonElement.Parse(json)).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Lists the path and the type of each value.</summary>
    private static IEnumerable<string> Shape(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value
                .EnumerateObject()
                .Where(p => !s_unmeasured.Contains(p.Name))
                .SelectMany(p =>
                    Shape(p.Value).Select(rest => $"{p.Name} {(p.Name is "command" or "error" ? p.Value.GetString() : rest)}")
                ),
            JsonValueKind.Array => value.EnumerateArray().SelectMany(Shape).Append("Array"),
            var kind => [kind.ToString()],
        };
}
