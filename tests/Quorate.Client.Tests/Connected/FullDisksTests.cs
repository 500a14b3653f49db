namespace Quorate.Client.Tests.Connected;

/// <summary>The members' disks are full for a while.</summary>
public class FullDisksTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_caller_is_told_at_once_and_whoever_works_until_cancelled_goes_on_by_itself()
    {
        await using var disks = new FullDisks(member.Address);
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
        Assert.True(SpinWait.SpinUntil(() => disks.Refusals >= 4, s_long));
        Assert.False(leading.IsCompleted || working.IsCompleted);
        disks.AreFull = false;
        await leading.WaitAsync(s_long);
        Assert.Equal(7, await done.Task.WaitAsync(s_long));
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
    }

    [Fact]
    public async Task An_attempt_fails_even_if_its_error_cannot_be_recorded()
    {
        await using var disks = new FullDisks(member.Address) { Operation = (byte)Wire.QueueOperation.Report };
        await using var client = QuorateClient.Create(disks.Address);
        var queue = client.GetWorkQueue<int>("unrecorded", new() { MaxAttempts = 1 });
        await queue.AddAsync(7);
        using var stopping = new CancellationTokenSource();
        var working = queue.RunAsync(1, (_, _) => throw new TimeoutException(), stopping.Token);
        await using var dead = await queue.DeadLetters.TakeAsync().WaitAsync(s_long);
        Assert.Equal((1, null), (disks.Refusals, (await queue.DeadLetters.ReadAllAsync().SingleAsync()).LastError));
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
    }
}
