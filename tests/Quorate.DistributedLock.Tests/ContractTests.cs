using Medallion.Threading;

namespace Quorate.DistributedLock.Tests;

/// <summary>Tests what DistributedLock's interfaces promise about timeouts, names and handles.</summary>
public sealed class ContractTests
{
    [Fact]
    public async Task The_timeout_of_the_caller_holds_during_an_outage()
    {
        await using var client = QuorateInMemory.Start(o => o.ConfigureClient = c => c.SessionTimeout = TimeSpan.FromMilliseconds(500));
        var mutex = new QuorateDistributedSynchronizationProvider(client).CreateLock("a");
        await QuorateInMemory.StopMemberAsync(client);
        using var cancel = new CancellationTokenSource();
        var endless = mutex.AcquireAsync(cancellationToken: cancel.Token).AsTask();

        Assert.Null(mutex.TryAcquire());
        await Assert.ThrowsAsync<TimeoutException>(async () => await mutex.AcquireAsync(TimeSpan.FromSeconds(1)));

        Assert.False(endless.IsCompleted);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => endless);
    }

    [Fact]
    public async Task Any_name_is_accepted_and_misuse_throws_at_once()
    {
        await using var client = QuorateInMemory.Start();
        var provider = new QuorateDistributedSynchronizationProvider(client);
        await using var empty = await provider.AcquireLockAsync("");
        await using var permit = await provider.AcquireSemaphoreAsync("", 1);
        var handle = await provider.AcquireLockAsync("\0");
        await handle.DisposeAsync();

        Assert.Null(await provider.TryAcquireLockAsync(""));
        Assert.Throws<ObjectDisposedException>(() => handle.HandleLostToken);
        foreach (var timeout in new[] { TimeSpan.FromSeconds(-2), TimeSpan.FromSeconds(int.MaxValue) })
            Assert.IsType<ArgumentOutOfRangeException>(Record.Exception(() => provider.AcquireLockAsync("a", timeout).AsTask().Status));
    }
}
