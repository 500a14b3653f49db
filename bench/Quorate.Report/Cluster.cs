using System.Diagnostics;
using System.Net.Sockets;
using Npgsql;

namespace Quorate.Report;

/// <summary>The server processes of one system. Disposal stops them and deletes their data.</summary>
internal sealed class Cluster(Run run, string name, int clientPorts, int ports = 9) : IBenchCluster
{
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);
    private readonly int _firstPort = run.TakePorts(ports);
    private readonly List<(string[] Command, Process Process)> _members = [];

    public string Name => name;
    public string Folder { get; } = Directory.CreateTempSubdirectory("quorate-report-").FullName;
    public int StopSignal { get; init; } = Signals.Kill;
    public IReadOnlyList<Address> Servers => [.. Enumerable.Range(0, clientPorts).Select(Client)];
    public string Connection => string.Join(',', Servers);

    public Address Client(int index) => new("127.0.0.1", _firstPort + index);

    public Address Peer(int index) => Client(3 + index);

    /// <summary>Returns a member's third address, which Quorate uses for HTTP and ZooKeeper for elections.</summary>
    public Address Extra(int index) => Client(6 + index);

    public string DataOf(int index) => Path.Combine(Folder, $"data{index}");

    public int PidOf(int index) => _members[index].Process.Id;

    public void Add(params string[] command) => _members.Add((command, Start(_members.Count, command)));

    public void Stop(int index)
    {
        var process = _members[index].Process;
        if (!process.HasExited)
            Signals.Send(process.Id, StopSignal);
        process.WaitForExit();
    }

    public void Restart(int index)
    {
        Stop(index);
        var (command, stopped) = _members[index];
        _members[index] = (command, Start(index, command));
        stopped.Dispose();
    }

    /// <summary>Waits until a killed member has exited, and restarts it.</summary>
    public async Task RestartKilledAsync()
    {
        int index;
        while ((index = _members.FindIndex(static member => member.Process.HasExited)) < 0)
            await run.DelayAsync(0.01);
        Restart(index);
    }

    /// <summary>Returns a current metric of each process.</summary>
    public double[] Each(Func<Process, double> metric)
    {
        ThrowIfExited();
        _members.ForEach(static member => member.Process.Refresh());
        return [.. _members.Select(member => metric(member.Process))];
    }

    /// <summary>Repeats a request until it succeeds. Throws if a process exits or the servers do not start in time.</summary>
    public async Task RetryAsync(Func<Task> request)
    {
        for (var clock = Stopwatch.StartNew(); ; await run.DelayAsync(0.025))
        {
            ThrowIfExited();
            try
            {
                await Task.Run(request).WaitAsync(run.Cancelled);
                return;
            }
            catch (Exception error)
                when (error is SocketException or IOException or HttpRequestException or NpgsqlException or CommandException)
            {
                if (clock.Elapsed > s_startTimeout)
                    throw new IOException($"{name} is not serving after {s_startTimeout}: {error.Message}");
            }
        }
    }

    /// <summary>Waits until a member acknowledges a write through the ZooKeeper protocol.</summary>
    public Task UntilServingAsync(int index) =>
        RetryAsync(() =>
        {
            using var connection = BenchConnection.Open(Client(index));
            int error = connection.Create($"/ready-{Guid.NewGuid():N}", []).Error;
            return error == 0 ? Task.CompletedTask : throw new IOException($"a write returned ZooKeeper error {error}");
        });

    public void ThrowIfExited()
    {
        int index = _members.FindIndex(static member => member.Process.HasExited);
        if (index < 0)
            return;
        throw new IOException(
            $"server {index + 1} of {name} exited with code {_members[index].Process.ExitCode}:\n"
                + string.Join('\n', File.ReadLines(DataOf(index) + ".log").TakeLast(15))
        );
    }

    public ValueTask DisposeAsync()
    {
        for (int i = 0; i < _members.Count; i++)
            Stop(i);
        _members.ForEach(static member => member.Process.Dispose());
        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    private Process Start(int index, string[] command) =>
        Shell.Start(["/bin/sh", "-c", "exec \"$@\" </dev/null >>\"$0\" 2>&1", DataOf(index) + ".log", .. command]);
}
