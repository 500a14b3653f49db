using System.Diagnostics;
using System.Text.Json.Nodes;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Measures the requests of the web console at the leader: their duration, their effect on writes, and their CPU time.</summary>
internal sealed class ConsoleBench(
    LocalBenchCluster members,
    ConsoleData data,
    TimeSpan turn,
    Action<string, BenchMeasurement> report,
    CancellationToken cancelled
) : IDisposable
{
    private const int Clients = 30;
    private const int Callers = 16;
    private const int LaterPage = 4;
    private const int WarmUpTurns = 25;
    private const int WriteTurnsPerTurn = 5;
    private const int IdleTurns = 3;
    private const int PauseMillis = 5;

    private readonly HttpClient _http = new();
    private readonly IReadOnlyList<ConsoleView> _views = ConsoleViews.For(data.Partitions);
    private int _leader;
    private long _requests;
    private long _writes;

    private IEnumerable<ConsolePoll> Polls => ConsoleViews.Shell.Concat(_views.SelectMany(static view => view.Polls)).Distinct();

    public async Task RunAsync(int rounds)
    {
        await FindLeaderAsync();
        await using var clients = new BenchClients(Clients, _ => string.Join(',', members.Servers));
        var clock = Stopwatch.StartNew();
        await data.FillAsync(clients, members.Servers[_leader], cancelled);
        report("fill_s", new("filling the cluster", clock.Elapsed.TotalSeconds, "s"));
        await FindLeaderAsync();
        foreach (var view in _views.Prepend(new("shell", "", [.. ConsoleViews.Shell])))
            await TimePagesAsync(view);
        foreach (var poll in Polls)
            await RepeatAsync(poll, await poll.RefreshAsync(GetAsync), turn / 2, 0); // warms up the routes
        await CompareWritesAsync(clients, rounds);
        await MeasureProcessorAsync();
    }

    public void Dispose() => _http.Dispose();

    private async Task FindLeaderAsync() => _leader = await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);

    private async Task TimePagesAsync(ConsoleView view)
    {
        var clock = Stopwatch.StartNew();
        var result = (await Task.WhenAll(view.Polls.Select(poll => poll.RefreshAsync(GetAsync))))[^1];
        report($"{view.Name}_first_ms", new($"{view.Name}: first page", clock.Elapsed.TotalMilliseconds, "ms"));
        int page = 1;
        for (var list = view.Polls[^1]; page < LaterPage && list.Echo is null && result.Next is { } next; page++)
        {
            clock.Restart();
            result = await list.RefreshAsync(GetAsync, from: next);
        }
        if (page > 1)
            report($"{view.Name}_later_ms", new($"    page {page}", clock.Elapsed.TotalMilliseconds, "ms"));
    }

    private async Task CompareWritesAsync(BenchClients clients, int rounds)
    {
        List<OpenPoll> open = [];
        for (int i = 0; i < ConsoleViews.Consoles; i++)
            foreach (var poll in ConsoleViews.Shell.Concat(_views[i].Polls))
                open.Add(new OpenPoll(poll, await poll.RefreshAsync(GetAsync), (double)i / ConsoleViews.Consoles));
        var maps = clients.ConvertAll(static client => client.GetMap<string, byte[]>(ConsoleData.Map));
        for (int i = 0; i < WarmUpTurns; i++)
            await WriteAsync(maps, open);
        List<(long Writes, double Seconds)> without = [];
        List<(long Writes, double Seconds)> with = [];
        long requests = _requests;
        for (int round = 0; round < rounds; round++)
        {
            await FindLeaderAsync();
            // The order alternates, so that a steady drift affects both sides equally.
            if (round % 2 == 0)
                without.Add(await WriteAsync(maps, []));
            with.Add(await WriteAsync(maps, open));
            if (round % 2 == 1)
                without.Add(await WriteAsync(maps, []));
        }
        double baseline = RatesOf(without).Average();
        double[] losses = [.. RatesOf(without).Zip(RatesOf(with), (alone, watched) => 100 * (alone - watched) / baseline)];
        double mean = losses.Average();
        double variance = losses.Sum(loss => Math.Pow(loss - mean, 2)) / (rounds - 1);
        report("writes_per_s", new("writes without consoles", baseline, "/s"));
        report("writes_with_consoles_per_s", new("writes with ten consoles", RatesOf(with).Average(), "/s"));
        report("console_requests", new("    the consoles sent", _requests - requests, "requests"));
        report("loss_pct", new("    mean loss of throughput", mean, "%"));
        report("loss_error_pct", new("    standard error of the mean", Math.Sqrt(variance / rounds), "%"));
        report("loss_median_pct", new("    median loss", LatencyTable.Median(losses), "%"));
    }

    /// <summary>Gets the rate of each turn, with its deviation weighted by its duration, so that their mean is the overall rate.</summary>
    private static IEnumerable<double> RatesOf(List<(long Writes, double Seconds)> turns)
    {
        double seconds = turns.Average(static one => one.Seconds);
        double rate = turns.Average(static one => one.Writes) / seconds;
        return turns.Select(one => rate + ((one.Writes - (rate * one.Seconds)) / seconds));
    }

    /// <summary>Writes for one turn, or until its polls have ended. It is short, so that a snapshot slows both sides alike.</summary>
    private async Task<(long, double)> WriteAsync(List<QuorateMap<string, byte[]>> maps, List<OpenPoll> polls)
    {
        long before = _writes;
        var clock = Stopwatch.StartNew();
        var length = turn / WriteTurnsPerTurn;
        var polling = Task.WhenAll([Task.Delay(length, cancelled), .. polls.Select(poll => poll.RunAsync(GetAsync, length, cancelled))]);
        await Task.WhenAll(
            Enumerable
                .Range(0, Clients * Callers)
                .Select(async caller =>
                {
                    do
                    {
                        string key = ScaleMap.KeyOf((int)(Interlocked.Increment(ref _writes) % data.Entries));
                        await maps[caller % Clients].SetAsync(key, ConsoleData.Value, cancelled);
                    } while (!polling.IsCompleted);
                })
                .Append(polling)
        );
        foreach (var poll in polls)
            poll.EndTurn(clock.Elapsed);
        return (_writes - before, clock.Elapsed.TotalSeconds);
    }

    /// <summary>
    /// Measures each poll at a raised frequency, and scales the result to its real interval. At the real frequency, the time would be
    /// below the resolution of the system's CPU accounting.
    /// </summary>
    private async Task MeasureProcessorAsync()
    {
        await Task.Delay(turn * IdleTurns, cancelled); // lets a snapshot finish
        var clock = Stopwatch.StartNew();
        double before = ProcessorMillis();
        await Task.Delay(turn * IdleTurns, cancelled);
        double idle = (ProcessorMillis() - before) / clock.Elapsed.TotalSeconds;
        report("idle_cpu_ms_per_s", new("CPU time of all members, idle", idle, "ms/s"));
        Dictionary<ConsolePoll, double> costs = [];
        foreach (var poll in Polls)
        {
            var first = await poll.RefreshAsync(GetAsync);
            clock.Restart();
            before = ProcessorMillis();
            double simulatedSeconds = await RepeatAsync(poll, first, turn, PauseMillis);
            costs[poll] = (ProcessorMillis() - before - (idle * clock.Elapsed.TotalSeconds)) / simulatedSeconds;
        }
        foreach (var view in _views)
            report(
                $"{view.Name}_cpu_ms_per_s",
                new(
                    $"    added by ten consoles on {view.Name}",
                    ConsoleViews.Consoles * ConsoleViews.Shell.Concat(view.Polls).Sum(poll => costs[poll]),
                    "ms/s"
                )
            );
    }

    /// <summary>Refreshes a poll repeatedly. Returns the seconds in which one console sends as many refreshes.</summary>
    private async Task<double> RepeatAsync(ConsolePoll poll, PollResult last, TimeSpan duration, int pauseMillis)
    {
        double seconds = 0;
        for (var clock = Stopwatch.StartNew(); seconds == 0 || clock.Elapsed < duration; await Task.Delay(pauseMillis, cancelled))
        {
            last = await poll.RefreshAsync(GetAsync, last);
            seconds += last.RefreshSeconds;
        }
        return seconds;
    }

    private double ProcessorMillis() => 1000 * members.ProcessorSeconds().Sum();

    private async Task<JsonNode> GetAsync(string url)
    {
        Interlocked.Increment(ref _requests);
        using var response = await _http.GetAsync(new Uri($"http://{members.Http(_leader)}/{url}"), cancelled);
        return response.IsSuccessStatusCode
            ? JsonNode.Parse(await response.Content.ReadAsByteArrayAsync(cancelled))!
            : throw new CommandException(
                $"GET /{url} returned {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync(cancelled)}",
                1
            );
    }
}
