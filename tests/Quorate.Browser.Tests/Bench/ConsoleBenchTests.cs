using System.Text.Json;
using System.Text.Json.Nodes;
using Quorate.Lab.Bench;

namespace Quorate.Browser.Tests.Bench;

public class ConsoleBenchTests
{
    /// <summary>Records the page's responses, and holds back the timers of its polls until the test fires them.</summary>
    private const string Recorder = """
        (() => {
          const { fetch, setTimeout, clearTimeout } = window;
          const recorded = window.recorded = { responses: {}, timers: new Map(), pending: 0 };
          let id = 0;
          window.fetch = async (url, options) => {
            recorded.pending++;
            try {
              const response = await fetch(url, options);
              recorded.responses[url] = await response.clone().text();
              return response;
            } finally {
              recorded.pending--;
            }
          };
          window.setTimeout = (run, delay) => {
            if (!new Error().stack.split('\n')[2].includes('/lib/poll.js')) return setTimeout(run, delay);
            recorded.timers.set(--id, { run, delay });
            return id;
          };
          window.clearTimeout = timer => recorded.timers.delete(timer) || clearTimeout(timer);
        })();
        """;

    [NeedsFact(Needs.Chromium), Trait("Tier", "Full")]
    public async Task The_benchmark_sends_the_requests_of_every_view_at_the_same_intervals()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        await using var client = QuorateClient.Create(cluster.Servers);
        var data = new ConsoleData(Entries: 10_000, Partitions: 16, Children: 60, Locks: 60, Items: 60);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await data.FillAsync([client], new Address("127.0.0.1", cluster.ClientPort()), timeout.Token);
        await cluster.WaitUntilAsync(
            async () => (await cluster.GetAsync("api/status?cached=true")).ToJsonString().Contains("\"wide\"", StringComparison.Ordinal),
            "the status lists the group"
        );
        await using var tab = await ConsoleTab.OpenAsync("about:blank");
        await tab.Page.AddInitScriptAsync(Recorder);
        var views = ConsoleViews.For(data.Partitions);
        foreach (var view in views)
        {
            await tab.Page.GotoAsync($"{cluster.Url()}?{view.Name}#/{view.Fragment}"); // the query forces a new document
            var first = await CompareAsync(cluster, tab.Page, view, []);
            await tab.Page.EvaluateAsync("() => { recorded.responses = {}; [...recorded.timers.values()].forEach(timer => timer.run()); }");
            await CompareAsync(cluster, tab.Page, view, first);
        }
        string[] menu = await tab.Page.Locator("nav a[href^='#/']").EvaluateAllAsync<string[]>("links => links.map(a => a.hash.slice(2))");
        Assert.Equal(menu.Except(["manual"]).ToHashSet(), views.Select(view => view.Fragment.Split('?')[0]).ToHashSet());
    }

    [Fact, Trait("Tier", "Full")]
    public void A_small_run_reports_every_view()
    {
        string[] arguments =
            "bench console --entries 60 --partitions 2 --children 60 --locks 60 --items 60 --rounds 2 --seconds 0.02 --json".Split(' ');
        var options = new ChildOptions { Environment = [("QUORATE_SEGMENTBYTES", $"{ClusterOptions.SmallSegmentBytes}")] };
        string json = ChildProcess.Run([TestedCommand.Managed, .. arguments], 120, options).AssertSuccess();
        var figures = JsonSerializer.Deserialize<Dictionary<string, double>>(json)!;
        foreach (var view in ConsoleViews.For(2))
        {
            Assert.Contains($"{view.Name}_first_ms", figures);
            Assert.Contains($"{view.Name}_cpu_ms_per_s", figures);
        }
        Assert.All(["entries", "entries_partitioned", "znodes", "locks", "queue"], view => Assert.Contains($"{view}_later_ms", figures));
        Assert.Equal(100 * (1 - (figures["writes_with_consoles_per_s"] / figures["writes_per_s"])), figures["loss_pct"], 0.1);
    }

    /// <summary>Gives the benchmark's polls the responses that the page received, and compares the requests and the timers.</summary>
    private static async Task<PollResult[]> CompareAsync(TestCluster cluster, IPage page, ConsoleView view, PollResult[] previous)
    {
        ConsolePoll[] polls = [.. ConsoleViews.Shell, .. view.Polls];
        await cluster.WaitUntilAsync(
            () => page.EvaluateAsync<bool>("count => recorded.timers.size >= count && recorded.pending === 0", polls.Length),
            $"the view {view.Name} has run the {polls.Length} polls that ConsoleViews.cs lists"
        );
        var responses = (await page.EvaluateAsync<string[][]>("() => Object.entries(recorded.responses)")).ToDictionary(
            pair => Normalize(pair[0]),
            pair => pair[1]
        );
        string advice = $"Update '{view.Name}' in ConsoleViews.cs. The page requested:\n{string.Join('\n', responses.Keys)}";
        var results = await Task.WhenAll(
            polls.Select(
                (poll, i) =>
                    poll.RefreshAsync(
                        url =>
                        {
                            Assert.True(responses.Remove(Normalize(url), out string? body), $"Only the benchmark requests {url}. {advice}");
                            return Task.FromResult(JsonNode.Parse(body)!);
                        },
                        previous.ElementAtOrDefault(i)
                    )
            )
        );
        Assert.True(responses.Count == 0, $"Only the page requests {string.Join(", ", responses.Keys)}. {advice}");
        double[] delays = await page.EvaluateAsync<double[]>("() => [...recorded.timers.values()].map(timer => timer.delay)");
        Assert.Equal(delays.Order().Select(delay => (view.Name, delay)), results.Select(r => (view.Name, 1000 * r.RefreshSeconds)).Order());
        return results;
    }

    private static string Normalize(string url)
    {
        string[] parts = url.Split('?', '&');
        return $"{parts[0]}?{string.Join('&', parts[1..].Select(Uri.UnescapeDataString).Order(StringComparer.Ordinal))}";
    }
}
