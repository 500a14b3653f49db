using Quorate.Contract.Tests.Operations;

namespace Quorate.Contract.Tests.Client;

/// <summary>docs/build/primitives/watches.md: a stored position is recognized after its data was replaced.</summary>
public sealed class RestoredPositionTests : IDisposable
{
    private readonly ProcessCluster _cluster = Procedures.StartMemberWithShortWaits();
    private readonly CancellationTokenSource _timeout = new(3 * Wait.Timeout);

    private CancellationToken Stop => _timeout.Token;
    private ClusterMember Member => _cluster[0];
    private string Copy => Member.Data + ".copy";

    [Theory, InlineData("restore"), InlineData("copy"), FullData("recover"), FullData("wipe")]
    public async Task A_position_from_the_lost_data_has_a_gap(string procedure)
    {
        await AppendAsync(1, 5);
        await BackUpAsync(procedure);
        var (inMap, inLog) = await AppendAsync(6, 5);
        Replace(procedure);
        await AppendAsync(11, 7);

        await using var client = QuorateClient.Create(_cluster.Servers);
        string kept = procedure == "wipe" ? "" : "1 2 3 4 5 ";
        Assert.Equal(
            $"{(procedure == "copy" ? "HistoryUnavailable" : "DataReplaced")} 17 Synchronized",
            await client.GetMap<int, int>("data").WatchEventsAsync(inMap, Stop).DescribeAsync(3, change => change.Entry!.Value)
        );
        Assert.Equal(
            $"DataReplaced {kept}11 12 13 14 15 16 17",
            await client.GetLog<int>("data").WatchEventsAsync(inLog, Stop).DescribeAsync(kept.Length / 2 + 8, record => record.Value)
        );
    }

    [Fact]
    public async Task A_running_watch_reports_a_wipe_and_continues()
    {
        await AppendAsync(1, 1);
        await using var client = QuorateClient.Create($"{_cluster.Servers};sessionTimeout=4s");
        await using var events = client.GetLog<int>("data").WatchEventsAsync(null, Stop).GetAsyncEnumerator(Stop);
        await using var changes = client.GetMap<int, int>("data").WatchEventsAsync(null, Stop).GetAsyncEnumerator(Stop);
        await events.NextAsync();
        await changes.NextAsync();
        Assert.Equal(WatchEventKind.Synchronized, (await changes.NextAsync()).Kind);
        Replace("wipe");
        await AppendAsync(2, 1);

        Assert.Equal(WatchGapReason.DataReplaced, (await events.NextAsync()).GapReason);
        Assert.Equal(WatchGapReason.DataReplaced, (await changes.NextAsync()).GapReason);
        Assert.Equal((2, 2), ((await events.NextAsync()).Change!.Value, (await changes.NextAsync()).Change!.Entry!.Value));
    }

    /// <summary>The client returns only when the copy has passed its version, so it cannot tell from that.</summary>
    [Fact]
    public async Task Running_watches_report_a_start_from_a_copy()
    {
        await AppendAsync(1, 1);
        await BackUpAsync("copy");
        await AppendAsync(2, 1);
        await using var relay = new Relay(Member.Address);
        await using var client = QuorateClient.Create($"{relay.Address};sessionTimeout=4s");
        await using var records = client.GetLog<int>("data").WatchEventsAsync(null, Stop).GetAsyncEnumerator(Stop);
        await using var changes = client.GetMap<int, int>("data").WatchEventsAsync(null, Stop).GetAsyncEnumerator(Stop);
        Assert.Equal((1, 2), ((await records.NextAsync()).Change!.Value, (await records.NextAsync()).Change!.Value));
        await changes.NextAsync();
        Assert.Equal(WatchEventKind.Synchronized, (await changes.NextAsync()).Kind);
        relay.IsOpen = false;
        Replace("copy");
        await AppendAsync(3, 20);
        relay.IsOpen = true;

        Assert.Equal(
            (WatchGapReason.DataReplaced, WatchGapReason.HistoryUnavailable),
            ((await records.NextAsync()).GapReason, (await changes.NextAsync()).GapReason)
        );
    }

    [Fact]
    public async Task A_running_watch_reports_records_that_are_trimmed_before_its_first()
    {
        await using var relay = new Relay(Member.Address);
        await using var reader = QuorateClient.Create(relay.Address);
        await using var writer = QuorateClient.Create(_cluster.Servers);
        using var http = Member.CreateHttpClient();
        var events = reader.GetLog<int>("data").WatchEventsAsync(null, Stop).DescribeAsync(2, record => record.Value);
        await Wait.UntilAsync(async () => (await http.GetStringAsync("/metrics", Stop)).Contains("quorate_watches{id=\"1\"} 1\n"));
        relay.IsOpen = false;
        relay.Cut();
        var log = writer.GetLog<int>("data");
        for (int value = 1; value <= 3; value++)
            await log.AppendAsync(value, Stop);
        await log.TrimAsync(2, Stop);
        relay.IsOpen = true;

        Assert.Equal("HistoryUnavailable 2", await events);
    }

    public void Dispose()
    {
        _timeout.Dispose();
        _cluster.Dispose();
    }

    /// <summary>Writes values to a map and a log while they are watched, and returns the positions after the last one.</summary>
    private async Task<(WatchPosition InMap, WatchPosition InLog)> AppendAsync(int first, int count)
    {
        await using var client = QuorateClient.Create($"{_cluster.Servers};sessionTimeout=4s");
        var (map, log) = (client.GetMap<int, int>("data"), client.GetLog<int>("data"));
        var start = await map.WatchEventsAsync(null, Stop).SynchronizeAsync();
        foreach (int value in Enumerable.Range(first, count))
            await Task.WhenAll(map.SetAsync(0, value, Stop), log.AppendAsync(value, Stop));
        return (
            (await map.WatchEventsAsync(start, Stop).ElementAtAsync(count - 1, Stop)).Position,
            (await log.WatchEventsAsync(null, Stop).FirstAsync(next => next.Change!.Value == first + count - 1, Stop)).Position
        );
    }

    private async Task BackUpAsync(string procedure)
    {
        if (procedure == "restore")
            _cluster.Run("backup", Copy).AssertSuccess();
        if (procedure is not ("copy" or "recover"))
            return;
        Assert.Equal(0, Member.Stop(60));
        ChildProcess.Run(["/bin/cp", "-a", Member.Data, Copy]).AssertSuccess();
        Member.Start();
        await Member.WaitUntilServingAsync();
    }

    private void Replace(string procedure)
    {
        Member.Kill();
        Directory.Delete(Member.Data, recursive: true);
        if (procedure is "copy" or "recover")
            Directory.Move(Copy, Member.Data);
        if (procedure == "recover")
            TestedCommand.Run("recover", "--data", Member.Data, "--yes").AssertSuccess();
        if (procedure == "restore")
            TestedCommand.Run("restore", Copy, "--data", Member.Data).AssertSuccess();
        Member.Start();
    }
}
