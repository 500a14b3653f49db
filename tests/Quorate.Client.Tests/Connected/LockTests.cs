using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests locks against a real member.</summary>
public class LockTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_lock_is_granted_in_request_order_with_increasing_tokens()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        var first = await one.GetLock("order").AcquireAsync();
        Assert.True(first.IsHeld);
        Assert.Equal("order", first.Name);
        var second = two.GetLock("order").AcquireAsync();
        await two.GetCounter("order").IncrementAsync(); // follows the second request in the log
        Assert.Null(await one.GetLock("order").TryAcquireAsync(TimeSpan.Zero)); // the lock is not reentrant
        var third = one.GetLock("order").AcquireAsync();
        Assert.False(second.IsCompleted);
        await first.DisposeAsync();
        Assert.False(first.IsHeld);
        Assert.False(first.Lost.IsCancellationRequested);

        await using var next = await second.WaitAsync(s_timeout);
        Assert.True(next.Fence.Token > first.Fence.Token);
        Assert.Equal(next.Fence, (Fence)next);
        Assert.False(third.IsCompleted);
        await next.DisposeAsync();
        await using var last = await third.WaitAsync(s_timeout);
        Assert.True(last.Fence.Token > next.Fence.Token);
    }

    [Fact]
    public async Task A_wait_ends_after_its_timeout()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        await using var held = await one.GetLock("busy").AcquireAsync();
        Assert.Null(await two.GetLock("busy").TryAcquireAsync(TimeSpan.FromMilliseconds(30)));
        await held.DisposeAsync();
        await using var free = await two.GetLock("busy").TryAcquireAsync(TimeSpan.Zero);
        Assert.NotNull(free); // the request that timed out has left the wait queue
    }

    [Fact]
    public async Task A_canceled_request_holds_nothing()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        var random = new Random(1);
        int granted = 0,
            canceled = 0;
        async Task Try(QuorateClient client, int micros)
        {
            using var cancellation = new CancellationTokenSource();
            var acquiring = client.GetLock("race").AcquireAsync(cancellation.Token);
            for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalMicroseconds < micros; )
                await Task.Yield();
            await cancellation.CancelAsync();
            try
            {
                await using var grant = await acquiring;
                granted++;
            }
            catch (OperationCanceledException)
            {
                canceled++;
            }
        }
        for (int i = 0; i < (int)Amounts.Of(200, 400); i++)
            await Try(i % 2 == 0 ? one : two, random.Next(1500));
        // On a busy machine, all of these delays can be on one side of the round trip.
        for (int i = 0; i < 12 && (granted == 0 || canceled == 0); i++)
            await Try(one, granted == 0 ? 1500 << i : 0);
        Assert.True(granted > 0 && canceled > 0, $"{granted} were granted and {canceled} canceled, so no race occurred");
        // Every grant that raced with a cancellation was released.
        await using var free = await one.GetLock("race").TryAcquireAsync(s_timeout);
        Assert.NotNull(free);
    }

    [Fact]
    public async Task The_holder_of_a_lock_can_be_queried()
    {
        await using var client = QuorateClient.Create(member.Address + ";clientName=billing");
        Assert.Null(await client.GetLock("who").GetHolderAsync());
        await using var grant = await client.GetLock("who").AcquireAsync();
        var holder = await client.GetLock("who").GetHolderAsync();
        Assert.Equal(("billing", grant.Fence.Token), (holder!.Name, holder.Token));
        Assert.InRange(holder.Since, DateTimeOffset.UtcNow.AddMinutes(-1), DateTimeOffset.UtcNow.AddMinutes(1));
    }

    [Fact]
    public async Task Disposing_the_client_releases_its_locks_at_once()
    {
        var one = member.Connect();
        await using var two = member.Connect();
        var held = await one.GetLock("left").AcquireAsync();
        var waiting = two.GetLock("left").AcquireAsync();
        var lost = new TaskCompletionSource();
        held.Lost.Register(lost.SetResult);
        await one.DisposeAsync();
        await lost.Task.WaitAsync(s_timeout);
        Assert.False(held.IsHeld);
        await using var next = await waiting.WaitAsync(TimeSpan.FromSeconds(8)); // less than the session timeout
        await held.DisposeAsync();
    }

    [Fact]
    public async Task An_abandoned_grant_is_released_by_the_garbage_collector()
    {
        await using var client = member.Connect();
        await Forget(client);
        var free = client.GetLock("forgotten").AcquireAsync();
        await Wait.UntilAsync(() =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return free.IsCompleted;
        });
        await (await free).DisposeAsync();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task Forget(QuorateClient client) => await client.GetLock("forgotten").AcquireAsync();

    [Fact]
    public async Task The_member_counts_its_typed_clients()
    {
        await using var client = member.Connect();
        await using var held = await client.GetLock("counted").AcquireAsync();
        var waiting = client.GetLock("counted").AcquireAsync();
        await Wait.UntilAsync(() => member.Metrics is { Connections: > 0, Watches: > 0, Received: > 2, Sent: > 2 });
        await held.DisposeAsync();
        await (await waiting).DisposeAsync();
    }

    [Fact]
    public async Task Traces_and_metrics_have_the_names_of_OpenTelemetry()
    {
        var spans = new List<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == QuorateClient.TelemetryName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                lock (spans)
                    spans.Add(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        var measured = new List<string>();
        IReadOnlyList<double>? buckets = null;
        using var meters = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (instrument.Meter.Name != QuorateClient.TelemetryName)
                    return;
                self.EnableMeasurementEvents(instrument);
                buckets ??= (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries;
            },
        };
        meters.SetMeasurementEventCallback<double>(
            (instrument, _, tags, _) =>
            {
                foreach (var tag in tags)
                    lock (measured)
                        measured.Add($"{instrument.Name} {tag.Key}={tag.Value}");
            }
        );
        meters.Start();
        await using var client = member.Connect();
        await (await client.GetLock("traced").AcquireAsync()).DisposeAsync();
        Activity? span;
        lock (spans)
            span = spans.Find(s => s.DisplayName == "lock.acquire" && s.GetTagItem("db.collection.name") is "traced");
        Assert.Equal("quorate", span?.GetTagItem("db.system.name"));
        foreach (string tag in new[] { "db.operation.name=lock.acquire", "db.namespace=default", "server.address=127.0.0.1" })
            lock (measured)
                Assert.Contains($"db.client.operation.duration {tag}", measured);
        Assert.Equal((0.001, 10), (buckets![0], buckets[^1]));
    }
}
