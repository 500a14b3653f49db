using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Http;
using Quorate.Lab.Chaos.Members;

namespace Quorate.Lab.Chaos.Deployments;

/// <summary>One process of an <see cref="InstanceFleet"/>.</summary>
internal sealed record FleetInstance(string Host, string Directory, MemberProcess Process);

/// <summary>
/// Runs disposable instances of one cluster. Each gets a new loopback address and an empty directory, and is told the addresses of those
/// that run when it starts. One thread must start them all.
/// </summary>
internal sealed class InstanceFleet(ChaosOptions options, IReadOnlyList<string> program, CancellationToken cancelled) : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly (int Client, int Peer, int Http) _ports = LocalCluster.FreePorts(1);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<FleetInstance> _running = [];
    private int _started;

    /// <summary>Gets a value indicating whether each instance has <see cref="SlowRequests"/> open when it is stopped.</summary>
    public bool HasSlowRequests { get; init; }

    public FleetInstance[] Running => [.. _running];

    public string ConnectionString => string.Join(',', _running.Select(instance => $"{instance.Host}:{_ports.Client}"));

    /// <summary>Starts instances, and waits until they are ready.</summary>
    public void Start(int count)
    {
        string[] hosts = [.. Enumerable.Range(_started, count).Select(static n => $"127.48.{n / 250}.{n % 250 + 1}")];
        _started += count;
        string join = string.Join(',', _running.Select(static other => other.Host).Concat(hosts).Select(host => $"{host}:{_ports.Peer}"));
        var started = Array.ConvertAll(hosts, host => Start(host, join));
        foreach (var instance in started)
            WaitUntil(() => Get(instance, "/health/ready") is not null, $"{instance.Host} is ready");
    }

    /// <summary>Sends SIGTERM to all of these instances at once, and returns the time until they have exited.</summary>
    public TimeSpan Stop(params FleetInstance[] instances)
    {
        var requests = HasSlowRequests ? Array.ConvertAll(instances, instance => new SlowRequests(instance.Host, _ports.Http)) : [];
        try
        {
            Array.ForEach(requests, static slow => slow.Open());
            var clock = Stopwatch.StartNew();
            Terminate(instances);
            Array.ForEach(requests, static slow => slow.CheckEnded());
            return clock.Elapsed;
        }
        finally
        {
            Array.ForEach(requests, static slow => slow.Dispose());
        }
    }

    private void Terminate(FleetInstance[] instances)
    {
        _running.RemoveAll(instances.Contains);
        Array.ForEach(instances, static instance => instance.Process.Terminate());
        foreach (var instance in instances)
        {
            WaitUntil(() => !instance.Process.Running, $"{instance.Host} has stopped");
            if (instance.Process.ExitCode != 0)
                throw new CommandException($"{instance.Host} exited with {instance.Process.ExitCode} after SIGTERM", 1);
            Discard(instance);
        }
    }

    public void Kill(FleetInstance instance)
    {
        _running.Remove(instance);
        Discard(instance);
    }

    public MemberStatus? StatusOf(FleetInstance instance) =>
        Get(instance, "/api/status") is { } json ? JsonSerializer.Deserialize(json, ApiJson.Default.MemberStatus) : null;

    /// <exception cref="CommandException">The time is up, or an instance has exited by itself.</exception>
    public void WaitUntil(Func<bool> isReached, string what)
    {
        for (var clock = Stopwatch.StartNew(); !isReached(); cancelled.WaitHandle.WaitOne(50))
        {
            cancelled.ThrowIfCancellationRequested();
            if (_running.Find(static instance => !instance.Process.Running) is { } exited)
                throw new CommandException($"{exited.Host} exited with {exited.Process.ExitCode}", 1);
            if (clock.Elapsed > s_timeout)
                throw new CommandException($"timed out waiting until {what}", 1);
        }
    }

    public void Dispose()
    {
        _running.ForEach(static instance => instance.Process.Dispose());
        _http.Dispose();
    }

    private static void Discard(FleetInstance instance)
    {
        instance.Process.Dispose();
        Directory.Delete(instance.Directory, recursive: true);
    }

    private FleetInstance Start(string host, string join)
    {
        string data = Path.Combine(Directory.CreateDirectory(options.Directory).FullName, host);
        string[] cluster = ["--join", join, "--cluster-name", "chaos", "--disposable", "--protocol", options.Protocol];
        string[] places = ["--peer", $"{host}:{_ports.Peer}", "--zookeeper", $"{host}:{_ports.Client}", "--http", $"{host}:{_ports.Http}"];
        string[] settings = ["--set", "clusterSecret=the secret of chaos", "--set", "maxSessionTimeout=10s", "--data", data];
        var process = new MemberProcess([.. program, "serve", .. cluster, .. places, .. settings], data + ".log");
        _running.Add(new FleetInstance(host, data, process));
        return _running[^1];
    }

    /// <summary>Returns the body of a successful response, or <see langword="null"/>.</summary>
    private string? Get(FleetInstance instance, string path)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{instance.Host}:{_ports.Http}{path}");
            using var response = _http.Send(request, cancelled);
            using var body = new StreamReader(response.Content.ReadAsStream(cancelled));
            return response.StatusCode == HttpStatusCode.OK ? body.ReadToEnd() : null;
        }
        catch (HttpRequestException)
        {
            return null; // it is still starting
        }
    }
}
