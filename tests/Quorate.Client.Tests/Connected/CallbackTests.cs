using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests that application code cannot harm the client, and that canceled work does not count as finished.</summary>
public sealed class CallbackTests(MemberFixture member) : IClassFixture<MemberFixture>, IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(60));

    private CancellationToken Stop => _timeout.Token;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_logger_that_throws_or_blocks_does_not_stop_the_client(bool throws)
    {
        await using var proxy = new Relay(member.Address);
        var (called, released) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        var log = FakeLogCollector.Create(
            new FakeLogCollectorOptions
            {
                OutputSink = _ =>
                {
                    called.TrySetResult();
                    if (throws)
                        throw new InvalidOperationException("The test's output is closed.");
                    released.Task.Wait();
                },
            }
        );
        using var logger = log.CreateLoggerFactory();
        await using var client = QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = proxy.Address, LoggerFactory = logger }
        );
        var counter = client.GetCounter($"logger-{throws}");
        for (int i = 1; i <= 3; i++)
        {
            Assert.Equal(i, await counter.IncrementAsync(Stop));
            await called.Task.WaitAsync(Stop);
            await proxy.CutAgainAsync();
        }
        released.SetResult();
    }

    [Fact]
    public async Task A_trace_listener_that_throws_does_not_fail_a_call()
    {
        await using var client = member.Connect();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == QuorateClient.TelemetryName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                if (span.GetTagItem("db.collection.name") is "listened")
                    throw new InvalidOperationException("The exporter has failed.");
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using var grant = await client.GetLock("listened").AcquireAsync(Stop);
        Assert.Equal(1, await client.GetCounter("listened").IncrementAsync(Stop));
    }

    [Fact]
    public async Task Lost_fires_before_a_collected_grant_is_released()
    {
        await using var client = member.Connect();
        await using var other = member.Connect();
        var lost = await Task.Run(() => AbandonAsync(client));
        var next = other.GetLock("collected").AcquireAsync(Stop);
        await Wait.UntilAsync(() =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return next.IsCompleted;
        });
        await using var grant = await next;
        Assert.True(lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_leader_whose_work_returns_because_of_a_loss_is_a_candidate_again()
    {
        await using var client = member.Connect();
        int terms = 0;
        await client
            .GetElection("quiet")
            .RunAsync(
                async (_, token) =>
                {
                    if (++terms == 2)
                        return;
                    await QuorateInMemory.ExpireSessionAsync(client, Stop);
                    await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                },
                Stop
            );
        Assert.Equal(2, terms);
    }

    [Fact]
    public async Task An_item_whose_work_returns_because_it_was_canceled_is_not_completed()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("quiet");
        await queue.AddAsync(7, Stop);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Stop);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queue.RunAsync(1, (_, _) => stopping.CancelAsync(), stopping.Token));

        await using var item = await queue.TakeAsync(Stop);
        Assert.Equal((7, 1), (item.Value, item.Attempt));
    }

    public void Dispose() => _timeout.Dispose();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<CancellationToken> AbandonAsync(QuorateClient client) =>
        (await client.GetLock("collected").AcquireAsync()).Lost;
}
