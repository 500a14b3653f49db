namespace Quorate.Client.Tests.Connected;

public sealed class CallbackQueueTests
{
    [Fact]
    public async Task Only_the_first_failure_is_reported_with_its_stack_trace()
    {
        string report = await ReportOfAsync(new IOException("first"), new IOException("second"));

        Assert.Matches(@"^Quorate: the application's logger threw an exception, which is ignored: \S+: first\s+at ", report);
        Assert.DoesNotContain("second", report);
    }

    [Fact]
    public async Task A_full_heap_is_not_reported_as_a_bug_of_the_application() =>
        Assert.Equal(
            "Quorate: an event did not reach the application's logger, because the process is out of memory",
            await ReportOfAsync(new InsufficientMemoryException())
        );

    private static async Task<string> ReportOfAsync(params Exception[] failures)
    {
        await using var error = new StringWriter();
        var queue = new CallbackQueue("logger", error);
        foreach (var failure in failures)
            queue.TryPost(() => throw failure);
        await queue.FlushAsync(Timeout.InfiniteTimeSpan); // runs the calls, which queue the report
        await queue.FlushAsync(Timeout.InfiniteTimeSpan);
        return error.ToString().TrimEnd();
    }
}
