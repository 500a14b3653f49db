using System.Diagnostics;

namespace Quorate.Report;

/// <summary>Runs three processes of an application from bench/Embedded, and sends requests to their standard input.</summary>
internal sealed class EmbeddedCluster : IDisposable
{
    private const double Mebibyte = 1 << 20;
    private static readonly int[] s_all = [0, 1, 2];
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("quorate-embedded-");
    private readonly Run _run;
    private readonly string[] _command;
    private readonly int _firstPort;
    private readonly long _started;
    private readonly (Process Process, Task<string> Errors)[] _nodes;
    private int _leader;
    private int _lastKey;

    public EmbeddedCluster(Run run, string[] command)
    {
        (_run, _command, _firstPort) = (run, command, run.TakePorts(s_all.Length));
        _started = Stopwatch.GetTimestamp();
        _nodes = Array.ConvertAll(s_all, Start);
    }

    /// <summary>Returns the mean of a field of /proc/PID/status.</summary>
    public double MemoryMiB(string field) =>
        _nodes
            .SelectMany(static node => File.ReadLines($"/proc/{node.Process.Id}/status"))
            .Where(line => line.StartsWith(field + ":", StringComparison.Ordinal))
            .Average(line => Worker.Parse(line[(field.Length + 1)..^"kB".Length]) / 1024);

    public async Task<double> DiskMiBAsync() =>
        Worker.Parse((await Shell.OutputAsync(["du", "-sB1", _data.FullName], _run.Cancelled)).Split('\t')[0]) / s_all.Length / Mebibyte;

    public Task<(double Millis, double CpuMillis)> FirstWriteAsync() => WriteAsync(s_all, _started);

    /// <summary>Offers a load to each process until the leader has run it.</summary>
    public async Task<double> MeasureAsync(string load, double seconds)
    {
        while (true)
        {
            if (await RequestAsync(_leader, $"{load} {seconds * 1000:0}") is { } result)
                return result;
            _leader = (_leader + 1) % s_all.Length;
            await _run.DelayAsync(0.01);
        }
    }

    /// <summary>Kills the leader, returns the milliseconds until the next write, and restarts the process.</summary>
    public async Task<double> FailoverAsync()
    {
        await MeasureAsync("1", _run.Size(0.5, 0));
        long killed = Stopwatch.GetTimestamp();
        Kill(_leader);
        var (millis, _) = await WriteAsync(s_all.Except([_leader]), killed);
        _nodes[_leader].Process.Dispose();
        _nodes[_leader] = Start(_leader);
        await WriteAsync(s_all, killed);
        return millis;
    }

    public void Dispose()
    {
        Array.ForEach(s_all, Kill);
        Array.ForEach(_nodes, static node => node.Process.Dispose());
        _data.Delete(recursive: true);
    }

    /// <summary>Returns the time until the first process has written a new key, and the mean CPU time of all when they have it.</summary>
    private async Task<(double Millis, double CpuMillis)> WriteAsync(IEnumerable<int> nodes, long since)
    {
        string request = $"create {++_lastKey}";
        Task<double?>[] writes = [.. nodes.Select(node => RequestAsync(node, request))];
        await await Task.WhenAny(writes);
        double millis = Stopwatch.GetElapsedTime(since).TotalMilliseconds;
        return (millis, (await Task.WhenAll(writes)).Average()!.Value);
    }

    private async Task<double?> RequestAsync(int node, string request)
    {
        var (process, errors) = _nodes[node];
        if (!process.HasExited)
            await process.StandardInput.WriteLineAsync(request);
        string reply = await process.StandardOutput.ReadLineAsync(_run.Cancelled)
            ?? throw new IOException($"`{string.Join(' ', _command)}` has exited: {await errors}");
        return reply.Length == 0 ? null : Worker.Parse(reply);
    }

    private (Process, Task<string>) Start(int node)
    {
        var addresses = s_all.Select(i => $"127.0.0.1:{_firstPort + i}");
        var process = Shell.Start([.. _command, $"{node}", Path.Join(_data.FullName, $"{node}"), .. addresses], hasInput: true);
        return (process, process.StandardError.ReadToEndAsync());
    }

    private void Kill(int node)
    {
        _nodes[node].Process.Kill();
        _nodes[node].Process.WaitForExit();
    }
}
