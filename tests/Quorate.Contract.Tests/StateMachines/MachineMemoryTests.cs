using System.Diagnostics;
using Quorate.TestKit.Application;
using Xunit.Abstractions;

namespace Quorate.Contract.Tests.StateMachines;

/// <summary>docs/build/state-machines.md: the memory that a machine needs, and what happens when the budget is used up.</summary>
public sealed class MachineMemoryTests(ITestOutputHelper output)
{
    private const string SmallBudget = "memoryBudget=16MiB";

    [Fact, Trait("Tier", "Full")]
    public async Task A_state_of_50_MB_fits_a_budget_of_512_MiB_and_a_copy_with_a_heap_of_768_MiB()
    {
        const int Blobs = 50_000;
        await using var cluster = await ProcessCluster.StartAsync(
            3,
            new ClusterOptions { Settings = ["memoryBudget=512MiB"], HeapLimit = 1280 << 20 }
        );
        await using var client = cluster.Connect();
        await using var own = await client.OpenAsync();
        long peak = 0;
        await WriteAllAsync();
        using var late = Copies.Start(cluster.Servers, ("DOTNET_GCHeapHardLimit", $"{768 << 20:x}"));
        await late.WaitForAsync("started");
        await MeasureAsync("opening", () => late.RunAsync("machine open"));
        for (int pass = 0; pass < 3; pass++)
            await WriteAllAsync();
        await own.CheckpointAsync();
        await client.UntilCopiesAgreeAsync(2);

        await MeasureAsync("undoing", () => Assert.ThrowsAsync<ArithmeticException>(() => own.ExecuteAsync(new ClearAndThrow())));
        await late.AssertCountsAsync(Blobs, writes: 0);
        output.WriteLine($"longest command during a checkpoint: {await LongestCommandAsync(own, own.CheckpointAsync())} ms");
        output.WriteLine(
            $"snapshot: {(await client.InfoAsync()).Snapshots[^1].Bytes >> 20} MiB; most data in the cluster: {peak >> 20} MiB"
        );
        await client.UntilCopiesAgreeAsync(2);
        Assert.DoesNotContain("lacked a resource", late.Process.Error);

        async Task WriteAllAsync()
        {
            foreach (int[] keys in Enumerable.Range(0, Blobs).Chunk(500))
            {
                await Task.WhenAll(keys.Select(key => own.PutAsync(key, 1000)));
                peak = Math.Max(peak, await client.ListPrimitivesAsync().Select(static primitive => primitive.Bytes).SumAsync());
            }
        }
    }

    [Fact]
    public async Task A_budget_that_other_data_fills_refuses_commands_until_that_data_is_deleted()
    {
        await using var cluster = ContractCluster.Start(1, SmallBudget);
        await using var client = cluster.Connect();
        await using var own = await client.OpenAsync();
        var ballast = client.GetMap<int, byte[]>("ballast");
        await using (await client.GetLock(Registers.Name + ":state-machine").AcquireAsync()) // keeps the command out of a snapshot
        {
            await own.PutAsync(0, 10);
            await FillAsync(key => ballast.SetAsync(key, new byte[500_000]));
        }

        await Assert.ThrowsAsync<QuorateUnavailableException>(() => own.PutAsync(1, 10));
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => own.CheckpointAsync());
        await using var late = await client.OpenAsync();
        Assert.Equal(1, await late.QueryAsync(static state => state.Blobs));

        await ballast.DeleteAsync();
        await RetryAsync(() => own.PutAsync(2, 10));
        await RetryAsync(() => own.CheckpointAsync());
        await client.UntilCopiesAgreeAsync(2);
        Assert.Equal(2, await late.QueryAsync(static state => state.Blobs));
    }

    /// <summary>The maps stand for large machines that write the first pieces of their snapshots at the same time.</summary>
    [Theory, InlineData(24), InlineData(27)]
    public async Task Snapshots_that_start_together_leave_memory_for_a_small_machine(int ballastPieces)
    {
        const int Writers = 12;
        await using var cluster = ContractCluster.Start(1, SmallBudget);
        await using var client = cluster.Connect();
        await using var own = await client.OpenAsync();
        byte[] piece = new byte[500_000];
        for (int key = 0; key < ballastPieces; key++)
            await client.GetMap<int, byte[]>("ballast").SetAsync(key, piece);
        int arrived = 0;
        var start = new TaskCompletionSource();

        var writes = Task.WhenAll(Enumerable.Range(0, Writers).Select(WritePieceAsync));
        await Wait.UntilAsync(() => Volatile.Read(ref arrived) == Writers, "all writers are connected");
        cluster[0].Pause();
        start.SetResult();
        await Task.Delay(300); // lets the requests reach the member's sockets, so that it reads them together
        cluster[0].Resume();

        Assert.Contains("must leave the rest", (await Assert.ThrowsAsync<QuorateUnavailableException>(() => writes)).Message);
        await own.PutAsync(0, 10_000);
        await own.CheckpointAsync();

        async Task WritePieceAsync(int machine)
        {
            await using var writer = cluster.Connect();
            var pieces = writer.GetMap<int, byte[]>($"large-{machine}:state-machine");
            await pieces.CountAsync();
            Interlocked.Increment(ref arrived);
            await start.Task;
            await pieces.SetAsync(0, piece);
        }
    }

    /// <summary>The held lock stands for a copy that was killed during a snapshot, and whose session has not ended yet.</summary>
    [Fact]
    public async Task A_small_state_whose_log_fills_the_budget_recovers_by_itself()
    {
        await using var cluster = ContractCluster.Start(1, SmallBudget);
        await using var client = cluster.Connect();
        await using var own = await client.OpenAsync();
        await using (await client.GetLock(Registers.Name + ":state-machine").AcquireAsync())
            await FillAsync(_ => own.PutAsync(0, 100_000));

        await RetryAsync(() => own.PutAsync(1, 100_000));

        await client.UntilCopiesAgreeAsync(1);
        await using var late = await client.OpenAsync();
        Assert.Equal(2, await late.QueryAsync(static state => state.Blobs));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_state_that_outgrows_the_budget_stays_readable_and_continues_with_a_larger_one()
    {
        await using var cluster = ContractCluster.Start(1, SmallBudget);
        await using var client = cluster.Connect();
        await using var own = await client.OpenAsync();
        int accepted = await FillAsync(key => own.PutAsync(key, 100_000));
        await using var late = await client.OpenAsync();
        Assert.Equal(accepted, await late.QueryAsync(static state => state.Blobs));

        cluster[0].Arguments = ["--set", "memoryBudget=128MiB"];
        await cluster[0].RestartAsync();

        await RetryAsync(() => own.PutAsync(0, 0));
        await RetryAsync(() => own.CheckpointAsync());
        await client.UntilCopiesAgreeAsync(2);
        Assert.Equal(accepted - 1, await late.QueryAsync(static state => state.Blobs));
    }

    /// <summary>Writes until the budget is used up, and returns the number of accepted writes.</summary>
    private static async Task<int> FillAsync(Func<int, Task> write)
    {
        int count = 0;
        var full = await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (; count < 1000; count++)
                await write(count);
        });
        Assert.True(full.IsFull);
        Assert.Contains("memory", full.Message);
        return count;
    }

    private static async Task RetryAsync(Func<Task> call)
    {
        Exception? failure = null;
        await Wait.UntilAsync(
            async () => (failure = await Record.ExceptionAsync(call)) is not QuorateUnavailableException,
            "the call is accepted",
            details: () => $"{failure}"
        );
        Assert.Null(failure);
    }

    private static async Task<long> LongestCommandAsync(QuorateStateMachine<Registers> copy, Task during)
    {
        long longest = 0;
        for (var watch = Stopwatch.StartNew(); !during.IsCompleted; watch.Restart())
        {
            await copy.ExecuteAsync(new Swap(1, 1));
            longest = Math.Max(longest, watch.ElapsedMilliseconds);
        }
        await during;
        return longest;
    }

    private async Task MeasureAsync(string what, Func<Task> work)
    {
        var watch = Stopwatch.StartNew();
        await work();
        output.WriteLine($"{what}: {watch.ElapsedMilliseconds} ms");
    }
}
