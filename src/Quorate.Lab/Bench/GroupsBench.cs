using System.Diagnostics;
using System.Text;
using Quorate.Commands;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Lab.Bench;

/// <summary>Benchmarks partition groups through Quorate.Client on a local cluster.</summary>
internal sealed class GroupsBench(double seconds, Action<BenchMeasurement> tell)
{
    private const int Clients = 30, Callers = 16, Idle = 10, Rounds = 5;

    /// <summary>Seconds until what runs once a second has run so often that it was compiled anew, which is no cost of idling.</summary>
    private const int Compiling = 35;

    /// <summary>What can be measured, each on new members.</summary>
    public static IReadOnlyList<string> Parts { get; } = ["idle", "sets", "kills", "memory"];

    public async Task RunAsync(string part, CancellationToken cancelled)
    {
        var members = part == "memory" ? new LocalBenchCluster("raft", "storage=memory") : new LocalBenchCluster("raft");
        await using (members.ConfigureAwait(false))
        {
            await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled).ConfigureAwait(false);
            await (part switch
            {
                "idle" => IdleAsync(members, cancelled),
                "sets" => SetsAsync(members, cancelled),
                "kills" => KillsAsync(members, cancelled),
                _ => InMemoryAsync(members, cancelled),
            }).ConfigureAwait(false);
        }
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
                await CreateAsync(members, groups[^1].Name, more, "raft", cancelled).ConfigureAwait(false);
            }
            await IdleAsync(members, $"{held} partitions of groups", held < 32 ? Compiling : 1, cancelled).ConfigureAwait(false);
        }
        var client = QuorateClient.Create(string.Join(',', members.Servers));
        await using (client.ConfigureAwait(false))
        {
            foreach (var (name, partitions) in groups)
                for (int partition = 0; partition < partitions; partition++)
                    await client.GetGroup(name).GetCounter(NameIn(partition, partitions)).AddAsync(1, cancelled).ConfigureAwait(false);
            await IdleAsync(members, "a client in each of them", Idle, cancelled).ConfigureAwait(false);
        }
    }

    private async Task IdleAsync(LocalBenchCluster members, string what, int pause, CancellationToken cancelled)
    {
        await Task.Delay(TimeSpan.FromSeconds(pause), cancelled).ConfigureAwait(false);
        double[] before = members.ProcessorSeconds();
        await Task.Delay(TimeSpan.FromSeconds(Idle), cancelled).ConfigureAwait(false);
        double max = members.ProcessorSeconds().Zip(before, static (now, then) => now - then).Max();
        tell(new($"CPU of the busiest idle member, {what}", 100 * max / Idle, "%"));
    }

    private async Task SetsAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        int[] sizes = [1, 8, 32];
        foreach (int size in sizes) await CreateAsync(members, "raft" + size, size, "raft", cancelled).ConfigureAwait(false);
        var loads = await InTurnAsync(members, [.. sizes.Select(static size => "raft" + size)], cancelled).ConfigureAwait(false);
        foreach (var (size, load) in sizes.Zip(loads))
        {
            tell(new($"map set, 100 bytes, a group of {size}", load.Sets, "/s"));
            tell(new("    syncs per member", load.Syncs, "/s"));
        }
        await TransactAsync(members, "raft32", 32, cancelled).ConfigureAwait(false);
    }

    private async Task KillsAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        await CreateAsync(members, "raft32", 32, "raft", cancelled).ConfigureAwait(false);
        await KillAsync(members, "raft32", 32, cancelled).ConfigureAwait(false);
        await CreateAsync(members, "backup", 3, GroupRow.PrimaryBackup, cancelled).ConfigureAwait(false);
        await KillAsync(members, "backup", 3, cancelled).ConfigureAwait(false);
    }

    private async Task InMemoryAsync(LocalBenchCluster members, CancellationToken cancelled)
    {
        var kinds = new (string Group, string Protocol, int Replicas)[]
        {
            ("raft", "raft", 3), ("backups", GroupRow.PrimaryBackup, 3), ("backup", GroupRow.PrimaryBackup, 2),
        };
        foreach (var (group, protocol, replicas) in kinds)
            await CreateAsync(members, group, 1, protocol, cancelled, replicas).ConfigureAwait(false);
        var loads = await InTurnAsync(members, [.. kinds.Select(static kind => kind.Group)], cancelled).ConfigureAwait(false);
        foreach (var ((_, protocol, replicas), load) in kinds.Zip(loads))
        {
            tell(new($"map set, 100 bytes, {protocol} in memory, {replicas} replicas", load.Sets, "/s"));
            tell(new("    CPU time per write, all members", load.Micros, "us"));
        }
    }

    /// <param name="Sets">A second.</param>
    /// <param name="Syncs">A second and member.</param>
    /// <param name="Micros">Of the members' processors, for each set.</param>
    private sealed record Loaded(double Sets, double Syncs, double Micros);

    /// <summary>Medians of some rounds, in each of which every group is loaded: so all of them meet the same machine.</summary>
    private async Task<Loaded[]> InTurnAsync(LocalBenchCluster members, string[] groups, CancellationToken cancelled)
    {
        var rounds = Array.ConvertAll(groups, static _ => new List<Loaded>());
        for (int round = 0; round < Rounds; round++)
            foreach (var (group, loads) in groups.Zip(rounds))
                loads.Add(await LoadAsync(members, group, cancelled).ConfigureAwait(false));
        return Array.ConvertAll(rounds, static loads =>
            new Loaded(Median(loads, static l => l.Sets), Median(loads, static l => l.Syncs), Median(loads, static l => l.Micros)));
        static double Median(List<Loaded> loads, Converter<Loaded, double> of) => FailoverCommand.Median(loads.ConvertAll(of));
    }

    private async Task<Loaded> LoadAsync(LocalBenchCluster members, string group, CancellationToken cancelled)
    {
        var sets = new ClientBench(members.Servers, group, Clients, Callers, seconds, static _ => { }).SetsAsync(cancelled);
        await Task.Delay(TimeSpan.FromSeconds(ClientBench.WarmSeconds), cancelled).ConfigureAwait(false);
        var before = await CountAsync().ConfigureAwait(false);
        await Task.Delay(TimeSpan.FromSeconds(seconds * 0.9), cancelled).ConfigureAwait(false); // the load lasts until it is counted
        var after = await CountAsync().ConfigureAwait(false);
        double rate = await sets.ConfigureAwait(false), span = Stopwatch.GetElapsedTime(before.At, after.At).TotalSeconds;
        return new Loaded(rate, (after.Syncs - before.Syncs) / span, 1e6 * (after.Worked - before.Worked) / span / rate);

        async Task<(double Syncs, double Worked, long At)> CountAsync() =>
            ((await members.MetricAsync(LocalBenchCluster.Syncs, cancelled).ConfigureAwait(false)).Average(),
                members.ProcessorSeconds().Sum(),
                Stopwatch.GetTimestamp());
    }

    private static async Task CreateAsync(
        LocalBenchCluster members, string group, int partitions, string protocol, CancellationToken cancelled, int replicas = 0)
    {
        var client = QuorateClient.Create(string.Join(',', members.Servers));
        await using (client.ConfigureAwait(false))
        {
            var options = new QuorateGroupOptions { Partitions = partitions, Protocol = protocol, Replicas = replicas };
            await client.Groups.CreateAsync(group, options, cancelled).ConfigureAwait(false);
        }
        await Task.Delay(TimeSpan.FromSeconds(5), cancelled).ConfigureAwait(false); // until those lead who should
    }

    /// <summary>One after the other: a write of one counter, and a transaction over counters in two partitions.</summary>
    private async Task TransactAsync(LocalBenchCluster members, string group, int partitions, CancellationToken cancelled)
    {
        var client = QuorateClient.Create(string.Join(',', members.Servers));
        await using (client.ConfigureAwait(false))
        {
            var (one, other) = (client.GetGroup(group).GetCounter(NameIn(0, partitions)),
                client.GetGroup(group).GetCounter(NameIn(1, partitions)));
            List<double> writes = [], transactions = [];
            for (var all = Stopwatch.StartNew(); all.Elapsed.TotalSeconds < 2 * seconds;) // in turn, so that both meet the same machine
            {
                await TimeAsync(writes, () => one.AddAsync(1, cancelled)).ConfigureAwait(false);
                await TimeAsync(transactions, () => client.TransactAsync((transaction, _) =>
                {
                    transaction.Add(one, -1);
                    transaction.Add(other, 1);
                    return Task.FromResult(true);
                }, cancelled)).ConfigureAwait(false);
            }
            tell(new("one write at a time, median", FailoverCommand.Median(writes), "ms"));
            tell(new("one transaction over two partitions at a time, median", FailoverCommand.Median(transactions), "ms"));
        }
    }

    private static async Task TimeAsync(List<double> millis, Func<Task> call)
    {
        for (int i = 0; i < 100; i++)
        {
            long began = Stopwatch.GetTimestamp();
            await call().ConfigureAwait(false);
            millis.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
    }

    /// <summary>One writer for each partition, at the other members; from the kill to each partition's next acknowledged write.</summary>
    private async Task KillAsync(LocalBenchCluster members, string group, int partitions, CancellationToken cancelled)
    {
        var client = QuorateClient.Create(string.Join(',', members.Servers.Skip(1)));
        await using (client.ConfigureAwait(false))
        {
            long killed = long.MaxValue;
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            var writing = Enumerable.Range(0, partitions).Select(async partition =>
            {
                var map = client.GetGroup(group).GetMap<int, int>(NameIn(partition, partitions));
                for (int i = 0; ; i++)
                {
                    long began = Stopwatch.GetTimestamp();
                    await map.SetAsync(1, i, end.Token).ConfigureAwait(false);
                    if (began < Volatile.Read(ref killed)) continue; // its answer may have been on the way already
                    return Stopwatch.GetElapsedTime(Volatile.Read(ref killed)).TotalMilliseconds;
                }
            }).ToList();
            await Task.Delay(TimeSpan.FromSeconds(2), cancelled).ConfigureAwait(false);
            Volatile.Write(ref killed, Stopwatch.GetTimestamp());
            Signals.Send(members.PidOf(0), Signals.Kill);
            double[] waited = await Task.WhenAll(writing).ConfigureAwait(false);
            Array.Sort(waited);
            var led = waited[^Math.Max(1, partitions / members.Servers.Count)..]; // who waited longest had lost their leader
            tell(new($"{group}: next write after the leader is killed, median", led[led.Length / 2], "ms"));
            tell(new($"{group}: next write after the leader is killed, max", led[^1], "ms"));
        }
        members.Restart(0);
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled).ConfigureAwait(false);
    }

    private static string NameIn(int partition, int partitions)
    {
        for (int i = 0; ; i++)
            if (GroupRow.PartitionOf(GroupRow.SlotOf(Encoding.UTF8.GetBytes("kill" + i)), partitions) == partition) return "kill" + i;
    }
}
