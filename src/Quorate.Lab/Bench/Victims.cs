using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;
using Quorate.Runtime;

namespace Quorate.Lab.Bench;

/// <summary>A cluster whose members a benchmark can kill and restart.</summary>
internal interface IBenchCluster : IAsyncDisposable
{
    IReadOnlyList<Address> Servers { get; }

    int PidOf(int index);

    void Restart(int index);
}

/// <summary>An external cluster, identified by process IDs and restarted by a shell command.</summary>
internal sealed class ExternalBenchCluster : IBenchCluster
{
    private readonly string[] _pids;
    private readonly string? _restart;
    private readonly List<Process> _shells = [];

    public ExternalBenchCluster(IReadOnlyList<Address> servers, string[] pids, string? restart)
    {
        if (servers.Count != pids.Length) throw new CommandException($"--pids: {pids.Length.ToString(CultureInfo.InvariantCulture)} are given for {servers.Count.ToString(CultureInfo.InvariantCulture)} servers");
        Servers = servers;
        _pids = pids;
        _restart = restart;
        for (int i = 0; i < pids.Length; i++) PidOf(i);
    }

    public IReadOnlyList<Address> Servers { get; }

    public int PidOf(int index)
    {
        string text = _pids[index].Trim();
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int pid)) return pid;
        try
        {
            return int.Parse(File.ReadAllText(text), NumberStyles.AllowLeadingWhite | NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException or OverflowException)
        {
            throw new CommandException($"--pids: {text}: {error.Message}");
        }
    }

    public void Restart(int index)
    {
        if (_restart is null) throw new CommandException("--restart: the killed member cannot be started again, so there is only one round", 1);
        var start = new ProcessStartInfo("/bin/sh") { UseShellExecute = false };
        start.ArgumentList.Add("-c");
        start.ArgumentList.Add(_restart.Replace("{i}", index.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
        _shells.Add(Process.Start(start)!);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var shell in _shells) shell.Dispose();
        return ValueTask.CompletedTask;
    }
}

/// <summary>A temporary local cluster whose processes are killed on disposal.</summary>
internal sealed class LocalBenchCluster : IBenchCluster
{
    /// <summary>The metric that counts a member's syncs.</summary>
    public const string Syncs = "quorate_journal_batches_total";

    private readonly LocalCluster _cluster;
    private readonly Process[] _members;

    /// <param name="protocol">How they agree; they are as many as bear the loss of one.</param>
    /// <param name="settings">NAME=VALUE each, beside the protocol.</param>
    public LocalBenchCluster(string protocol, params string[] settings)
    {
        int count = GroupProtocol.Find(protocol, new AgreementOptions())!.MinMembersForOneFault;
        var (zookeeper, peer, http) = LocalCluster.FreePorts(count);
        _cluster = new LocalCluster(count, System.IO.Directory.CreateTempSubdirectory("quorate-failover-").FullName, zookeeper, peer, http,
            ["protocol=" + protocol, .. settings]);
        _cluster.CreateKeys();
        Servers = [.. Enumerable.Range(0, count).Select(_cluster.ZooKeeper)];
        _members = [.. Enumerable.Range(0, count).Select(i => Start(i))];
    }

    public IReadOnlyList<Address> Servers { get; }

    /// <summary>Where each answers /metrics.</summary>
    public IReadOnlyList<Address> Http => [.. Enumerable.Range(0, _cluster.Count).Select(_cluster.Http)];

    /// <summary>A metric as each member has it. They publish ten times a second.</summary>
    public async Task<double[]> MetricAsync(string name, CancellationToken cancelled)
    {
        using var client = new HttpClient();
        var values = new List<double>();
        foreach (var place in Http)
        {
            string text = await client.GetStringAsync(new Uri($"http://{place}/metrics"), cancelled).ConfigureAwait(false);
            string line = text.Split('\n').First(l => l.StartsWith(name + "{", StringComparison.Ordinal));
            values.Add(double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture));
        }
        return [.. values];
    }

    /// <summary>Seconds of a processor that each has used.</summary>
    public double[] ProcessorSeconds() => [.. _members.Select(static process =>
    {
        process.Refresh();
        return process.TotalProcessorTime.TotalSeconds;
    })];

    public int PidOf(int index) => _members[index].Id;

    public Process ProcessOf(int index) => _members[index];

    public void Restart(int index) => Restart(index, []);

    /// <summary>The member comes back, and each of its syncs takes <see cref="SlowSyncs.Millis"/> longer.</summary>
    public void RestartSlow(int index) => Restart(index, SlowSyncs.Under);

    private void Restart(int index, IReadOnlyList<string> under)
    {
        _members[index].WaitForExit(10_000);
        _members[index].Dispose();
        _members[index] = Start(index, under);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members) Signals.Send(member.Id, Signals.Term);
        foreach (var member in _members)
        {
            using (member)
            {
                if (await Task.WhenAny(member.WaitForExitAsync(), Task.Delay(6000)).ConfigureAwait(false) is { } first && !member.HasExited) Signals.Send(member.Id, Signals.Kill);
                await member.WaitForExitAsync().ConfigureAwait(false);
            }
        }
        System.IO.Directory.Delete(_cluster.Directory, recursive: true);
    }

    private Process Start(int index, params IReadOnlyList<string> under)
    {
        var process = _cluster.Start(index, under);
        process.OutputDataReceived += static (_, _) => { };
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is { Length: > 0 } text && text.StartsWith("quorate:", StringComparison.Ordinal)) Console.Error.WriteLine(text);
        };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }
}
