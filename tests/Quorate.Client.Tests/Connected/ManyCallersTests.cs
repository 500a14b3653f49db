using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client.Tests.Connected;

/// <summary>Callers whose answers come together go on one after the other, and many clients share a thread: nobody may notice.</summary>
public class ManyCallersTests(OneMember member) : IClassFixture<OneMember>
{
    [Fact]
    [SuppressMessage("Usage", "xUnit1031", Justification = "Callers that block are what this is about.")]
    public async Task Callers_who_block_hold_up_nobody_whose_answer_came_with_theirs()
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

        // Each on a thread of its own: an answer may be there at once, and its caller would block whoever starts the others.
        await Task.WhenAll(Enumerable.Range(1, Callers).Select(caller => Task.Run(() => CallAsync(caller))));
        Assert.Equal(Callers + 1, await map.CountAsync());
    }

    [Fact]
    public async Task Forty_clients_work_side_by_side_and_end_one_by_one()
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
