using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests that callers do not notice that responses are completed in sequence and that clients share a thread.</summary>
public class ManyCallersTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    [SuppressMessage("Usage", "xUnit1031", Justification = "The test is about callers that block.")]
    public async Task A_caller_that_blocks_does_not_delay_callers_whose_responses_arrived_together_with_its_own()
    {
        const int Callers = 4;
        await using var client = member.Connect();
        var map = client.GetMap<int, int>("blocking");
        await map.SetAsync(0, 0);
        int arrived = 0;
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        async Task CallAsync(int caller)
        {
            await map.GetAsync(0).ConfigureAwait(false);
            if (Interlocked.Increment(ref arrived) == Callers)
                all.SetResult();
            all.Task.Wait(); // each waits for all others
            map.SetAsync(caller, caller).Wait();
        }

        // Each caller starts in its own task. A response may arrive at once, and that caller would then block this loop.
        await Task.WhenAll(Enumerable.Range(1, Callers).Select(caller => Task.Run(() => CallAsync(caller))));
        Assert.Equal(Callers + 1, await map.CountAsync());
    }

    [Fact]
    public async Task Forty_clients_work_concurrently_and_are_disposed_independently()
    {
        var clients = Enumerable.Range(0, 40).Select(_ => member.Connect()).ToList();
        var added = await Task.WhenAll(clients.Select(client => client.GetCounter("forty").AddAsync(1)));
        Assert.Equal(Enumerable.Range(1, 40).Select(i => (long)i), added.Order());
        for (int i = 0; i < clients.Count; i += 2)
            await clients[i].DisposeAsync();
        for (int i = 1; i < clients.Count; i += 2)
        {
            Assert.Equal(40 + (i + 1) / 2, await clients[i].GetCounter("forty").AddAsync(1));
            await clients[i].DisposeAsync();
        }
        await Assert.ThrowsAsync<ObjectDisposedException>(() => clients[0].GetCounter("forty").AddAsync(1));
    }
}
