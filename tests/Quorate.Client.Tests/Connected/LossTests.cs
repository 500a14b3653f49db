namespace Quorate.Client.Tests.Connected;

/// <summary>Tests the client after its only member has stopped permanently.</summary>
public class LossTests
{
    [Fact]
    public async Task Grants_are_lost_after_the_session_timeout_and_running_work_is_canceled()
    {
        var member = new MemberFixture();
        await member.InitializeAsync();
        await using var client = member.Connect(seconds: 0.6);
        var grant = await client.GetLock("a").AcquireAsync();
        var working = new TaskCompletionSource();
        var work = client
            .GetLock("b")
            .RunAsync(
                async (held, token) =>
                {
                    Assert.True(held.IsHeld);
                    working.SetResult();
                    await Task.Delay(Timeout.Infinite, token);
                }
            );
        await working.Task;
        await member.StopAsync();
        var over = new ManualResetEventSlim(); // not disposed: some of the waiters are late
        LockTests.Starve(over); // the loss is reported without the thread pool
        bool isReported = grant.Lost.WaitHandle.WaitOne(TimeSpan.FromSeconds(30));
        over.Set();
        Assert.True(isReported);
        Assert.False(grant.IsHeld);
        var thrown = await Assert.ThrowsAsync<QuorateLostException>(() => work);
        Assert.Contains("The lock \"b\" was lost while the callback was running", thrown.Message, StringComparison.Ordinal);
        await grant.DisposeAsync(); // neither throws nor waits
        await member.DisposeAsync();
    }
}
