using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class BacklogTests : LetterHost
{
    private const int Waiting = 100_000;

    /// <summary>The ids alone have 3.2 MB, so any listing exceeds the limit. Counting a map would scan it on the member.</summary>
    [Theory, InlineData(false), InlineData(true), Trait("Tier", "Full")]
    public async Task Nothing_lists_or_counts_100_000_waiting_jobs(bool areDue)
    {
        var filler = Jobs.InScope("backlog");
        string[] ids = [];
        for (int i = 0; i < Waiting; i += ids.Length)
            ids = await Client.TransactAsync(
                (transaction, token) =>
                    Task.WhenAll(
                        Enumerable.Range(0, 500).Select(_ => filler.EnqueueAsync(transaction, Bob, areDue ? default : 24 * Hour, token))
                    )
            );
        var (counts, pending) = (0, 0.0);
        using var spans = OnCount(() => Interlocked.Increment(ref counts));
        using var meters = OnPending(value => pending = value);
        await using var relay = new Relay(Address);
        var end = new TaskCompletionSource();
        Work = (_, token) => end.Task.WaitAsync(token);

        var host = await StartSenderAsync(add: static s => s.AddQuorateJobScope("backlog"), servers: relay.Address);
        var jobs = host.Services.GetRequiredService<QuorateJobs>();
        await Wait.UntilAsync(() =>
        {
            meters.RecordObservableInstruments();
            return pending == Waiting;
        });
        Assert.True(await jobs.CancelAsync(ids[0]));
        await jobs.EnqueueAsync(Ada, Hour);
        Clock.Advance(Hour);
        await Wait.UntilAsync(() => Sent.Length > 0);

        Assert.Equal(Waiting, Assert.Single(await jobs.ListAllAsync()).Pending);
        Assert.InRange(relay.Bytes, 1, 1_000_000);
        Assert.Equal(0, counts);
        await Client.GetMap<string, byte[]>("jobs.backlog:runs").CountAsync();
        await Wait.UntilAsync(() => counts == 1, "the listener notices a count");
        end.SetResult();
        await host.StopAsync();
    }

    private static ActivityListener OnCount(Action report)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == QuorateClient.TelemetryName,
            Sample = static (ref options) => options.Name == "map.count" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (
                    span.OperationName == "map.count"
                    && span.GetTagItem("db.collection.name") is string name
                    && name.StartsWith("jobs.backlog:")
                )
                    report();
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static MeterListener OnPending(Action<double> report)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, self) =>
            {
                if (instrument.Name == "quorate.job.pending")
                    self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>(
            (_, value, tags, _) =>
            {
                if (tags is [_, { Value: "backlog" }])
                    report(value);
            }
        );
        listener.Start();
        return listener;
    }
}
