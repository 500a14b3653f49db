using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench members</c>, which measures the latency and cost of membership notifications.</summary>
internal sealed class MembersBench(int clients)
{
    private const int Members = 3, IdleSeconds = 10;
    private const string Traffic = "quorate_peers_sent_bytes_total";

    public static Command Create()
    {
        var count = new Option<int>("--clients")
        {
            Description = "Number of watching clients", DefaultValueFactory = _ => 200, HelpName = "N",
        };
        var command = new Command("members",
            "Measure how quickly clients learn of membership changes. Uses a temporary cluster.") { count };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            if (parsed.GetValue(count) is not (> 1 and <= 2_900)) throw new CommandException("--clients: must be 2 to 2900");
            await new MembersBench(parsed.GetValue(count)).RunAsync(cancelled).ConfigureAwait(false);
            return 0;
        }));
        return command;
    }

    private async Task RunAsync(CancellationToken cancelled)
    {
        var members = new LocalBenchCluster("raft");
        await using (members.ConfigureAwait(false))
        {
            await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled).ConfigureAwait(false);
            await MeasureIdleAsync(members, "no client", cancelled).ConfigureAwait(false);
            using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            Watcher[] all = [.. Enumerable.Range(0, clients).Select(i => new Watcher(members.Servers, i, ends.Token))];
            try
            {
                await MeasureAsync($"{clients} clients and {Members} members have discovered each other", all,
                    w => w.There == clients + Members, cancelled).ConfigureAwait(false);
                await MeasureIdleAsync(members, $"{clients} clients", cancelled).ConfigureAwait(false);
                await all[^1].DisposeAsync().ConfigureAwait(false);
                await MeasureAsync("all clients see that a client left", all[..^1], w => w.There == clients - 1 + Members, cancelled)
                    .ConfigureAwait(false);
                Signals.Send(members.PidOf(Members - 1), Signals.Kill);
                await MeasureAsync("all clients see that a member was killed", all[..^1], w => w.HasLost(Members),
                    cancelled).ConfigureAwait(false);
            }
            finally
            {
                await ends.CancelAsync().ConfigureAwait(false);
                foreach (var watcher in all) await watcher.DisposeAsync().ConfigureAwait(false);
            }
            members.Restart(Members - 1); // it is ended with the others
        }
    }

    private static async Task MeasureAsync(string what, Watcher[] watchers, Func<Watcher, bool> knows, CancellationToken cancelled)
    {
        long began = Stopwatch.GetTimestamp();
        while (!watchers.All(knows)) await Task.Delay(5, cancelled).ConfigureAwait(false);
        Show(what, Stopwatch.GetElapsedTime(began).TotalSeconds, "s");
    }

    /// <summary>What a member has to do while nobody comes or goes.</summary>
    private static async Task MeasureIdleAsync(LocalBenchCluster members, string what, CancellationToken cancelled)
    {
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds), cancelled).ConfigureAwait(false); // what is new is compiled anew meanwhile
        var (bytes, times) = (await members.MetricAsync(Traffic, cancelled).ConfigureAwait(false), members.ProcessorSeconds());
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds), cancelled).ConfigureAwait(false);
        double sent = (await members.MetricAsync(Traffic, cancelled).ConfigureAwait(false))
            .Zip(bytes, static (now, then) => now - then).Max();
        double worked = members.ProcessorSeconds().Zip(times, static (now, then) => now - then).Max();
        Show($"membership traffic of an idle member, {what}", sent / IdleSeconds, "bytes/s");
        Show($"CPU of an idle member, {what}", 100 * worked / IdleSeconds, "%");
    }

    private static void Show(string what, double value, string unit) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what,-72} {value,10:#,0.##} {unit}"));

    /// <summary>A client, and what it has heard.</summary>
    private sealed class Watcher : IAsyncDisposable
    {
        private readonly QuorateClient _client;
        private readonly Dictionary<string, bool> _there = [];
        private readonly Task _watching;

        public Watcher(IReadOnlyList<Address> servers, int number, CancellationToken stop)
        {
            string nearest = string.Join(',', servers.Skip(number % servers.Count).Concat(servers.Take(number % servers.Count)));
            _client = QuorateClient.Create(new QuorateClientOptions
            {
                ConnectionString = nearest, ClientName = string.Create(CultureInfo.InvariantCulture, $"c{number}"),
            });
            _watching = WatchAsync(stop);
        }

        public int There
        {
            get
            {
                lock (_there) return _there.Count(static p => p.Value);
            }
        }

        public bool HasLost(int member)
        {
            lock (_there) return !_there[member.ToString(CultureInfo.InvariantCulture)];
        }

        private async Task WatchAsync(CancellationToken stop)
        {
            await foreach (var peer in _client.Members.WatchAsync(stop).ConfigureAwait(false))
                lock (_there) _there[peer.Id] = peer.IsThere;
        }

        public async ValueTask DisposeAsync()
        {
            await _client.DisposeAsync().ConfigureAwait(false);
            await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
