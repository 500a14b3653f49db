using System.Runtime.CompilerServices;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests the calls whose state is pooled.</summary>
public class PooledCallTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly AsyncLocal<int> s_flowing = new();

    [Fact]
    public async Task Starting_a_get_or_a_set_allocates_only_its_task()
    {
        const int TaskBytes = 72;
        await using var client = member.Connect();
        var map = client.GetMap<ushort, byte[]>("pooled");
        byte[] value = new byte[100];
        foreach (var start in new Func<Task>[] { () => map.SetAsync(1, value), () => map.GetAsync(1) })
        {
            // The first calls fill the pools, and another test may be tracing all calls of the process.
            await Wait.UntilAsync(async () =>
            {
                long before = GC.GetAllocatedBytesForCurrentThread();
                var call = start();
                bool isLean = GC.GetAllocatedBytesForCurrentThread() - before <= TaskBytes && !call.IsCompleted;
                await call;
                return isLean;
            });
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task Concurrent_methods_keep_their_own_state_and_context()
    {
        for (int round = 0; round < 3; round++)
        {
            int[] results = await Task.WhenAll(Enumerable.Range(0, 2_000).Select(static i => AddAsync(i, waits: i % 3, null)));
            Assert.Equal(Enumerable.Range(0, 2_000).Select(static i => i + (i % 3)), results);
            Assert.Equal(0, s_flowing.Value);
        }
    }

    [Theory, InlineData(0), InlineData(2)]
    public async Task An_exception_faults_the_task_and_a_cancellation_cancels_it(int waits)
    {
        var (failed, canceled) = (AddAsync(1, waits, new FormatException()), AddAsync(1, waits, new OperationCanceledException()));

        await Assert.ThrowsAsync<FormatException>(() => failed);
        await Assert.ThrowsAsync<OperationCanceledException>(() => canceled);
        Assert.Equal((TaskStatus.Faulted, TaskStatus.Canceled), (failed.Status, canceled.Status));
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private static async Task<int> AddAsync(int first, int waits, Exception? failure)
    {
        s_flowing.Value = first;
        for (int i = 0; i < waits; i++)
        {
            await Task.Yield();
            s_flowing.Value++;
        }
        return failure is null ? s_flowing.Value : throw failure;
    }
}
