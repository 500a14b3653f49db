using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench members</c>, which measures the latency and cost of membership notifications.</summary>
internal sealed class MembersBench(int clients)
{
    private const int Members = 3;
    private const int IdleSeconds = 10;
    private const string Traffic = "quorate_peers_sent_bytes_total";

    public static Command Create()
    {
        var count = Flag.WithDefault("--clients", "N", 200, "Number of watching clients");
        var command = new Command("members", "Measure how quickly clients learn of membership changes. Uses a temporary cluster.")
        {
            count,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                await new MembersBench(parsed.GetInRange(count, 2, 2_900)).RunAsync(cancelled);
                return 0;
            })
        );
        return command;
    }

    private async Task RunAsync(CancellationToken cancelled)
    {
        await using var members = new LocalBenchCluster("raft");
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
        await MeasureIdleAsync(members, "no client", cancelled);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        Watcher[] all = [.. Enumerable.Range(0, clients).Select(i => new Watcher(members.Servers, i, ends.Token))];
        try
        {
            await MeasureAsync(
                $"{clients} clients and {Members} members have discovered each other",
                all,
                w => w.There == clients + Members,
                cancelled
            );
            await MeasureIdleAsync(members, $"{clients} clients", cancelled);
            await all[^1].DisposeAsync();
            await MeasureAsync("all clients see that a client left", all[..^1], w => w.There == clients - 1 + Members, cancelled);
            Signals.Send(members.PidOf(Members - 1), Signals.Kill);
            await MeasureAsync("all clients see that a member was killed", all[..^1], w => w.HasLost(Members), cancelled);
        }
        finally
        {
            await ends.CancelAsync();
            foreach (var watcher in all)
                await watcher.DisposeAsync();
        }
        members.Restart(Members - 1); // disposal expects all members to be running
    }

    private static async Task MeasureAsync(string what, Watcher[] watchers, Func<Watcher, bool> knows, CancellationToken cancelled)
    {
        long began = Stopwatch.GetTimestamp();
        while (!watchers.All(knows))
            await Task.Delay(5, cancelled);
        Show(what, Stopwatch.GetElapsedTime(began).TotalSeconds, "s");
    }

    /// <summary>Measures the traffic and CPU use of a member while the membership is stable.</summary>
    private static async Task MeasureIdleAsync(LocalBenchCluster members, string what, CancellationToken cancelled)
    {
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds), cancelled); // wait for tiered compilation
        var bytes = await members.MetricAsync(Traffic, cancelled);
        var times = members.ProcessorSeconds();
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds), cancelled);
        double sent = (await members.MetricAsync(Traffic, cancelled)).Zip(bytes, static (now, then) => now - then).Max();
        double worked = members.ProcessorSeconds().Zip(times, static (now, then) => now - then).Max();
        Show($"membership traffic of an idle member, {what}", sent / IdleSeconds, "bytes/s");
        Show($"CPU of an idle member, {what}", 100 * worked / IdleSeconds, "%");
    }

    private static void Show(string what, double value, string unit) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what, -72} {value, 10:#,0.##} {unit}"));

    /// <summary>A client that tracks which members and clients are present.</summary>
    private sealed class Watcher : IAsyncDisposable
    {
        private readonly QuorateClient _client;
        private readonly Dictionary<string, bool> _there = [];
        private readonly Task _watching;

        public Watcher(IReadOnlyList<Address> servers, int number, CancellationToken stop)
        {
            string nearest = string.Join(',', servers.Skip(number % servers.Count).Concat(servers.Take(number % servers.Count)));
            _client = QuorateClient.Create(new QuorateClientOptions { ConnectionString = nearest, ClientName = $"c{number}" });
            _watching = WatchAsync(stop);
        }

        public int There
        {
            get
            {
                lock (_there)
                    return _there.Count(static p => p.Value);
            }
        }

        public bool HasLost(int member)
        {
            lock (_there)
                return !_there[member.ToString(CultureInfo.InvariantCulture)];
        }

        private async Task WatchAsync(CancellationToken stop)
        {
            await foreach (var peer in _client.Members.WatchAsync(stop))
                lock (_there)
                    _there[peer.Id] = peer.IsThere;
        }

        public async ValueTask DisposeAsync()
        {
            await _client.DisposeAsync();
            await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
