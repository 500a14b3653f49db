namespace Quorate.Client.Tests.Connected;

/// <summary>The only member is gone for good.</summary>
public class LossTests
{
    [Fact]
    public async Task What_was_held_is_lost_after_the_time_out_and_work_hears_of_it()
    {
        var member = new OneMember();
        await member.InitializeAsync();
        await using var client = member.Connect(seconds: 0.6);
        var grant = await client.GetLock("a").AcquireAsync();
        var working = new TaskCompletionSource();
        var work = client
            .GetLock("b")
            .RunAsync(
                async (mine, token) =>
                {
                    Assert.True(mine.IsHeld);
                    working.SetResult();
                    await Task.Delay(Timeout.Infinite, token);
                }
            );
        await working.Task;
        await member.StopAsync();
        var over = new ManualResetEventSlim(); // not disposed: some of the waiters are late
        LockTests.Starve(over); // the loss is told all the same
        bool told = grant.Lost.WaitHandle.WaitOne(TimeSpan.FromSeconds(30));
        over.Set();
        Assert.True(told);
        Assert.False(grant.IsHeld);
        var thrown = await Assert.ThrowsAsync<QuorateLostException>(() => work);
        Assert.Contains("The lock \"b\" was lost while the callback was running", thrown.Message, StringComparison.Ordinal);
        await grant.DisposeAsync(); // throws nothing, and waits for nobody
        await member.DisposeAsync();
    }
}
