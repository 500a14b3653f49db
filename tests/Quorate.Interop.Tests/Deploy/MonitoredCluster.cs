using System.Globalization;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Two members that use every feature with metrics of its own. Only one of them holds the group "solo".</summary>
public sealed class MonitoredCluster : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Lazy<ProcessCluster> _members;
    private ProcessCluster? _started;

    public MonitoredCluster() => _members = new(Start);

    internal Authority Authority { get; } = new();
    internal ProcessCluster Members => _members.Value;

    public void Dispose()
    {
        _started?.Dispose();
        _http.Dispose();
        Authority.Dispose();
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    internal static string Run(params string[] command)
    {
        var (code, output, error) = ChildProcess.Run(command);
        Assert.True(code == 0, output + error);
        return output;
    }

    internal string HttpOf(int index) => Members[index].HttpAddress;

    /// <summary>Sends a GET request, or a PUT request if there is a body.</summary>
    internal string Send(int index, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Put, $"http://{HttpOf(index)}{path}");
        if (body is not null)
            request.Content = new StringContent(body);
        using var response = _http.Send(request);
        using var reader = new StreamReader(response.EnsureSuccessStatusCode().Content.ReadAsStream());
        return reader.ReadToEnd();
    }

    /// <summary>Returns the sum of the series that have the specified name and labels.</summary>
    internal double Metric(int index, string name, string labels = "") =>
        Send(index, "/metrics")
            .Split('\n')
            .Where(line => line.StartsWith(name + "{", StringComparison.Ordinal) && line.Contains(labels, StringComparison.Ordinal))
            .Sum(static line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    /// <summary>Returns the metrics of the first member, once it has sampled its groups and its disk.</summary>
    internal string Scrape()
    {
        string[] sampled = ["quorate_partition_voters", "quorate_gossip_caught_up", "quorate_disk_used_bytes"];
        Wait.Until(() => sampled.All(name => Metric(0, name) > 0), "the metrics are sampled");
        return Send(0, "/metrics");
    }

    private ProcessCluster Start()
    {
        var members = _started = ProcessCluster.Create(2);
        foreach (var member in members.Members)
        {
            member.Arguments =
            [
                "--tls-certificate",
                Authority.Issue($"member{member.Id}"),
                "--tls-authority",
                Authority.File,
                "--tls-members",
                "true",
                "--set",
                "snapshotDueBytes=1MiB",
                "--set",
                "backupDirectory=" + Path.Combine(member.Directory, "backups"),
            ];
            member.Start();
        }
        members.WaitUntilAllServe(120);
        foreach (string group in new[] { "orders --partitions 2", "solo --partitions 1 --replicas 1", "presence --protocol gossip" })
            Run([TestedCommand.Path, "groups", "create", .. group.Split(' '), "--servers", members.Servers]);
        return members;
    }
}
