namespace Quorate.Client.Tests.Connected;

/// <summary>Tests the client while the members' disks are full.</summary>
public class FullDisksTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_single_call_fails_at_once_and_a_worker_loop_continues_when_the_disks_have_space()
    {
        await using var disks = new FullDiskProxy(member.Address);
        await using var client = QuorateClient.Create(disks.Address);
        using var stopping = new CancellationTokenSource();
        var full = await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("full").AcquireAsync(stopping.Token));
        Assert.Contains("The members' disks are full", full.Message, StringComparison.Ordinal);

        var leading = client.GetElection("full").RunAsync((_, _) => Task.CompletedTask, stopping.Token);
        var queue = client.GetWorkQueue<int>("full");
        await queue.AddAsync(7);
        var done = new TaskCompletionSource<int>();
        var working = queue.RunAsync(
            1,
            (item, _) =>
            {
                done.SetResult(item.Value);
                return Task.CompletedTask;
            },
            stopping.Token
        );
        await Wait.UntilAsync(() => disks.Refusals >= 4);
        Assert.False(leading.IsCompleted || working.IsCompleted);
        disks.AreFull = false;
        await leading.WaitAsync(s_timeout);
        Assert.Equal(7, await done.Task.WaitAsync(s_timeout));
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
    }

    [Fact]
    public async Task An_attempt_fails_even_if_its_error_cannot_be_recorded()
    {
        await using var disks = new FullDiskProxy(member.Address) { Operation = (byte)Wire.QueueOperation.Report };
        await using var client = QuorateClient.Create(disks.Address);
        var queue = client.GetWorkQueue<int>("unrecorded", new() { MaxAttempts = 1 });
        await queue.AddAsync(7);
        using var stopping = new CancellationTokenSource();
        var working = queue.RunAsync(1, (_, _) => throw new TimeoutException(), stopping.Token);
        await using var dead = await queue.DeadLetters.TakeAsync().WaitAsync(s_timeout);
        Assert.Equal((1, null), (disks.Refusals, (await queue.DeadLetters.ReadAllAsync().SingleAsync()).LastError));
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
    }
}
