using System.Diagnostics;
using System.Text;
using Quorate.Commands;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Lab.Bench;

/// <summary>Benchmarks partition groups through Quorate.Client on a local cluster.</summary>
internal sealed class GroupsBench(double seconds, Action<BenchMeasurement> report)
{
    private const int Clients = 30;
    private const int Callers = 16;
    private const int Idle = 10;
    private const int Rounds = 5;

    /// <summary>The seconds until tiered compilation has finished with periodic code, which must not count as idle cost.</summary>
    private const int Compiling = 35;

    /// <summary>Gets the parts of the benchmark. Each runs on a new cluster.</summary>
    public static IReadOnlyList<string> Parts { get; } = ["idle", "sets", "kills", "memory"];

    public async Task RunAsync(string part, CancellationToken cancelled)
    {
        await using var members = part == "memory" ? new LocalBenchCluster("raft", "storage=memory") : new LocalBenchCluster("raft");
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
        await (
            part switch
            {
                "idle" => IdleAsync(members, cancelled),
                "sets" => SetsAsync(members, cancelled),
                "kills" => KillsAsync(members, cancelled),
                _ => InMemoryAsync(members, cancelled),
            }
        );
    }

    private async Task IdleAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        var groups = new List<(string Name, int Partitions)>();
        foreach (int held in new[] { 0, 1, 32, Placement.MaxReplicas })
        {
            int more = held - groups.Sum(static g => g.Partitions);
            if (more > 0)
            {
                groups.Add(("raft" + held, more));
                await CreateAsync(members, groups[^1].Name, more, "raft", cancelled);
            }
            await IdleAsync(members, $"{held} partitions of groups", held < 32 ? Compiling : 1, cancelled);
        }
        await using var client = members.Connect();
        foreach (var (name, partitions) in groups)
            for (int partition = 0; partition < partitions; partition++)
                await client.GetGroup(name).GetCounter(NameIn(partition, partitions)).AddAsync(1, cancelled);
        await IdleAsync(members, "with a client session in each partition", Idle, cancelled);
    }

    private async Task IdleAsync(LocalBenchCluster members, string what, int pause, CancellationToken cancelled)
    {
        await Task.Delay(TimeSpan.FromSeconds(pause), cancelled);
        double[] before = members.ProcessorSeconds();
        await Task.Delay(TimeSpan.FromSeconds(Idle), cancelled);
        double max = members.ProcessorSeconds().Zip(before, static (now, then) => now - then).Max();
        report(new($"CPU of the busiest idle member, {what}", 100 * max / Idle, "%"));
    }

    private async Task SetsAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        int[] sizes = [1, 8, 32];
        foreach (int size in sizes)
            await CreateAsync(members, "raft" + size, size, "raft", cancelled);
        var loads = await InTurnAsync(members, [.. sizes.Select(static size => "raft" + size)], cancelled);
        foreach (var (size, load) in sizes.Zip(loads))
        {
            report(new($"map set, 100 bytes, a group of {size}", load.Sets, "/s"));
            report(new("    syncs per member", load.Syncs, "/s"));
        }
        await TransactAsync(members, "raft32", 32, cancelled);
    }

    private async Task KillsAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        await CreateAsync(members, "raft32", 32, "raft", cancelled);
        await KillAsync(members, "raft32", 32, cancelled);
        await CreateAsync(members, "backup", 3, GroupRow.PrimaryBackup, cancelled);
        await KillAsync(members, "backup", 3, cancelled);
    }

    private async Task InMemoryAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        var kinds = new (string Group, string Protocol, int Replicas)[]
        {
            ("raft", "raft", 3),
            ("backups", GroupRow.PrimaryBackup, 3),
            ("backup", GroupRow.PrimaryBackup, 2),
        };
        foreach (var (group, protocol, replicas) in kinds)
            await CreateAsync(members, group, 1, protocol, cancelled, replicas);
        var loads = await InTurnAsync(members, [.. kinds.Select(static kind => kind.Group)], cancelled);
        foreach (var ((_, protocol, replicas), load) in kinds.Zip(loads))
        {
            report(new($"map set, 100 bytes, {protocol} in memory, {replicas} replicas", load.Sets, "/s"));
            report(new("    CPU time per write, all members", load.Micros, "us"));
        }
    }

    /// <summary>Writes per second, syncs per second and member, and microseconds of all members' CPU time per write.</summary>
    private sealed record Loaded(double Sets, double Syncs, double Micros);

    /// <summary>Returns each group's medians. Every round loads all groups in turn, so that noise affects them equally.</summary>
    private async Task<Loaded[]> InTurnAsync(LocalBenchCluster members, string[] groups, CancellationToken cancelled)
    {
        var rounds = Array.ConvertAll(groups, static _ => new List<Loaded>());
        for (int round = 0; round < Rounds; round++)
            foreach (var (group, loads) in groups.Zip(rounds))
                loads.Add(await LoadAsync(members, group, cancelled));
        return Array.ConvertAll(rounds, static loads => new Loaded(
            Median(loads, static l => l.Sets),
            Median(loads, static l => l.Syncs),
            Median(loads, static l => l.Micros)
        ));
        static double Median(List<Loaded> loads, Converter<Loaded, double> of) => LatencyTable.Median(loads.ConvertAll(of));
    }

    private async Task<Loaded> LoadAsync(LocalBenchCluster members, string group, CancellationToken cancelled)
    {
        var sets = new ClientBench(members.Servers, group, Clients, Callers, seconds, static _ => { }).SetsAsync(cancelled);
        await Task.Delay(TimeSpan.FromSeconds(ClientBench.WarmSeconds), cancelled);
        var before = await CountAsync();
        await Task.Delay(TimeSpan.FromSeconds(seconds * 0.9), cancelled); // count before the load ends
        var after = await CountAsync();
        double rate = await sets;
        double span = Stopwatch.GetElapsedTime(before.At, after.At).TotalSeconds;
        return new Loaded(rate, (after.Syncs - before.Syncs) / span, 1e6 * (after.Worked - before.Worked) / span / rate);

        async Task<(double Syncs, double Worked, long At)> CountAsync() =>
            (
                (await members.MetricAsync(LocalBenchCluster.Syncs, cancelled)).Average(),
                members.ProcessorSeconds().Sum(),
                Stopwatch.GetTimestamp()
            );
    }

    private static async Task CreateAsync(
        LocalBenchCluster members,
        string group,
        int partitions,
        string protocol,
        CancellationToken cancelled,
        int replicas = 0
    )
    {
        await using (var client = members.Connect())
        {
            var options = new QuorateGroupOptions
            {
                Partitions = partitions,
                Protocol = protocol,
                Replicas = replicas,
            };
            await client.Groups.CreateAsync(group, options, cancelled);
        }
        await Task.Delay(TimeSpan.FromSeconds(5), cancelled); // until the preferred leaders have taken over
    }

    /// <summary>Compares the latency of a counter write with that of a transaction over two partitions.</summary>
    private async Task TransactAsync(LocalBenchCluster members, string group, int partitions, CancellationToken cancelled)
    {
        await using var client = members.Connect();
        var one = client.GetGroup(group).GetCounter(NameIn(0, partitions));
        var other = client.GetGroup(group).GetCounter(NameIn(1, partitions));
        List<double> writes = [];
        List<double> transactions = [];
        for (var all = Stopwatch.StartNew(); all.Elapsed.TotalSeconds < 2 * seconds; ) // alternate, so that noise affects both
        {
            await TimeAsync(writes, () => one.AddAsync(1, cancelled));
            await TimeAsync(transactions, () => client.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Add(one, -1);
                        transaction.Add(other, 1);
                        return Task.FromResult(true);
                    },
                    cancelled
                ));
        }
        report(new("one write at a time, median", LatencyTable.Median(writes), "ms"));
        report(new("one transaction over two partitions at a time, median", LatencyTable.Median(transactions), "ms"));
    }

    private static async Task TimeAsync(List<double> millis, Func<Task> call)
    {
        for (int i = 0; i < 100; i++)
        {
            long began = Stopwatch.GetTimestamp();
            await call();
            millis.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
    }

    /// <summary>Kills member 1 while each partition has a writer, and measures the time to each partition's next write.</summary>
    private async Task KillAsync(LocalBenchCluster members, string group, int partitions, CancellationToken cancelled)
    {
        await using (var client = QuorateClient.Create(string.Join(',', members.Servers.Skip(1))))
        {
            long killed = long.MaxValue;
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            var writing = Enumerable
                .Range(0, partitions)
                .Select(async partition =>
                {
                    var map = client.GetGroup(group).GetMap<int, int>(NameIn(partition, partitions));
                    for (int i = 0; ; i++)
                    {
                        long began = Stopwatch.GetTimestamp();
                        await map.SetAsync(1, i, end.Token);
                        if (began < Volatile.Read(ref killed))
                            continue; // the reply may predate the kill
                        return Stopwatch.GetElapsedTime(Volatile.Read(ref killed)).TotalMilliseconds;
                    }
                })
                .ToList();
            await Task.Delay(TimeSpan.FromSeconds(2), cancelled);
            Volatile.Write(ref killed, Stopwatch.GetTimestamp());
            Signals.Send(members.PidOf(0), Signals.Kill);
            double[] waited = await Task.WhenAll(writing);
            Array.Sort(waited);
            var led = waited[^Math.Max(1, partitions / members.Servers.Count)..]; // the slowest had lost their leader
            report(new($"{group}: next write after the leader is killed, median", led[led.Length / 2], "ms"));
            report(new($"{group}: next write after the leader is killed, max", led[^1], "ms"));
        }
        members.Restart(0);
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
    }

    private static string NameIn(int partition, int partitions)
    {
        for (int i = 0; ; i++)
            if (GroupRow.PartitionOf(GroupRow.SlotOf(Encoding.UTF8.GetBytes("kill" + i)), partitions) == partition)
                return "kill" + i;
    }
}
