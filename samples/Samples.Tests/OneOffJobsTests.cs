using Quorate;

namespace Samples.Tests;

public sealed class OneOffJobsTests
{
    [Fact]
    public async Task An_order_is_paid_or_expires_after_the_process_that_placed_it_was_killed()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var jobs = new QuorateJobs(cluster).InScope("orders");
        var connection = ("quorate", address + ";sessionTimeout=00:00:02");
        using var first = new Sample("OneOffJobs", connection);
        first.WriteLine("order bolts 3600");
        await first.ReadAfterAsync("Placed bolts");
        Assert.True(await jobs.PauseAsync("ExpireOrder"));
        first.WriteLine("order nuts 1");
        await first.ReadAfterAsync("Placed nuts");

        first.Dispose();
        using var second = new Sample("OneOffJobs", connection);
        second.WriteLine("pay bolts");

        Assert.Equal("bolts", await second.ReadAfterAsync("Sent the receipt for"));
        await jobs.ResumeAsync("ExpireOrder");
        Assert.Equal("nuts", await second.ReadAfterAsync("Expired"));
        await Wait.UntilAsync(async () => (await jobs.ListAsync()).All(static job => job.Pending == 0));
    }
}
