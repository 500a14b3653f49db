using System.Diagnostics;
using System.Globalization;
using System.Text;
using Quorate.Commands;
using Quorate.Wire;

namespace Quorate.Lab.Bench;

/// <summary>The result of a turn of writes: their rate, and the busiest member's CPU microseconds per write.</summary>
internal readonly record struct WriteCost(double PerSecond, double Micros);

/// <summary>One map in a group of its own, with clients that stay connected between the turns of a comparison.</summary>
internal sealed class ScaleMap : IAsyncDisposable
{
    // The concurrent callers of each client at a moderate load, and at a load that forms large batches.
    public const int Callers = 16;
    public const int PeakCallers = 128;

    private const int Clients = 30;
    private const int WrittenKeys = 20_000;
    private const string Name = "scale";
    private static readonly byte[] s_value = new byte[100];
    private static readonly string[] s_keys = [.. Enumerable.Range(0, WrittenKeys).Select(KeyOf)];

    private readonly LocalBenchCluster _members;
    private readonly BenchClients _clients;
    private readonly List<QuorateMap<string, byte[]>> _maps;
    private readonly CancellationToken _cancelled;

    private ScaleMap(LocalBenchCluster members, string group, CancellationToken cancelled)
    {
        _members = members;
        _cancelled = cancelled;
        _clients = new BenchClients(Clients, _ => string.Join(',', members.Servers));
        _maps = _clients.ConvertAll(client => MapOf(client, group));
    }

    public static QuorateMap<string, byte[]> MapOf(QuorateClient client, string group) =>
        client.GetGroup(group).GetMap<string, byte[]>(Name);

    public static string KeyOf(int number) => number.ToString("D8", CultureInfo.InvariantCulture);

    public static int PartitionOf(string key, int partitions) => GroupRow.PartitionOf(KeySlots.Of(Encoding.UTF8.GetBytes(key)), partitions);

    /// <summary>Creates a group with three replicas. With one partition it is partitioned by name, as the baseline.</summary>
    /// <returns>The name of the group.</returns>
    public static async Task<string> CreateGroupAsync(LocalBenchCluster members, int partitions, CancellationToken cancelled)
    {
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
        await using var client = members.Connect();
        string group = string.Create(CultureInfo.InvariantCulture, $"scale{partitions}");
        await client.Groups.CreateAsync(
            group,
            new QuorateGroupOptions
            {
                Partitions = partitions,
                Replicas = 3,
                PartitionBy = partitions > 1 ? QuoratePartitionBy.Key : QuoratePartitionBy.Name,
            },
            cancelled
        );
        return group;
    }

    public static async Task<ScaleMap> CreateAsync(LocalBenchCluster members, int partitions, CancellationToken cancelled) =>
        new(members, await CreateGroupAsync(members, partitions, cancelled), cancelled);

    /// <summary>Writes the keys with the numbers below <paramref name="entries"/>.</summary>
    public Task FillAsync(int entries)
    {
        int next = -1;
        return WriteAsync(Callers, () => Interlocked.Increment(ref next) is var number && number < entries ? KeyOf(number) : null);
    }

    /// <summary>Writes as fast as the members accept. The last writes are awaited, so all of their work is counted.</summary>
    public async Task<WriteCost> LoadAsync(double seconds, int callers)
    {
        long writes = 0;
        double[] before = _members.ProcessorSeconds();
        var watch = Stopwatch.StartNew();
        await WriteAsync(callers, () =>
            Interlocked.Read(ref writes) == 0 || watch.Elapsed.TotalSeconds < seconds
                ? s_keys[Interlocked.Increment(ref writes) % WrittenKeys]
                : null
        );
        double elapsed = watch.Elapsed.TotalSeconds;
        return new WriteCost(writes / elapsed, 1e6 * _members.BusiestSince(before) / writes);
    }

    /// <summary>Lists the map, checks that it has the entries of <see cref="FillAsync"/> in order, and returns the seconds taken.</summary>
    public async Task<double> ListAsync(int entries)
    {
        int listed = 0;
        var watch = Stopwatch.StartNew();
        await foreach (var entry in _maps[0].ReadAllAsync(_cancelled))
            if (int.Parse(entry.Key, CultureInfo.InvariantCulture) != listed++)
                throw new CommandException($"the listing returned the key {entry.Key} instead of {KeyOf(listed - 1)}", 1);
        return listed == entries
            ? watch.Elapsed.TotalSeconds
            : throw new CommandException($"the listing returned {listed} of {entries} entries", 1);
    }

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    private Task WriteAsync(int callers, Func<string?> nextKey) =>
        Task.WhenAll(
            Enumerable
                .Range(0, Clients * callers)
                .Select(caller =>
                    Task.Run(
                        async () =>
                        {
                            while (nextKey() is { } key)
                                await _maps[caller % Clients].SetAsync(key, s_value, _cancelled);
                        },
                        _cancelled
                    )
                )
        );
}
