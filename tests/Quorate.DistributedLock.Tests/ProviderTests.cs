using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.DistributedLock.Tests;

/// <summary>Uses the provider through DistributedLock's interfaces, from a host, against a real member.</summary>
/// <remarks>One test starves the thread pool, which would stall other classes.</remarks>
[CollectionDefinition(nameof(ProviderTests), DisableParallelization = true)]
[Collection(nameof(ProviderTests))]
public sealed class ProviderTests : IAsyncLifetime
{
    private readonly QuorateClient _member;
    private readonly IHost _host;

    public ProviderTests()
    {
        _member = QuorateInMemory.Start(out string connectionString);
        var builder = Host.CreateApplicationBuilder(["--ConnectionStrings:quorate=" + connectionString]);
        builder.Services.AddQuorateClient();
        builder.Services.AddSingleton<IDistributedLockProvider, QuorateDistributedSynchronizationProvider>();
        builder.Services.AddSingleton<IDistributedReaderWriterLockProvider, QuorateDistributedSynchronizationProvider>();
        builder.Services.AddSingleton<IDistributedSemaphoreProvider, QuorateDistributedSynchronizationProvider>();
        _host = builder.Build();
    }

    public Task InitializeAsync() => _host.StartAsync();

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        await _member.DisposeAsync();
    }

    private T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    [Fact]
    public async Task A_lock_is_exclusive_and_its_token_increases()
    {
        var locks = Get<IDistributedLockProvider>();
        Fence first;
        await using (var handle = await locks.AcquireLockAsync("orders"))
        {
            first = handle.GetFence();
            Assert.Equal("lock/orders", first.Name);
            Assert.Null(await _member.GetLock("orders").TryAcquireAsync(TimeSpan.Zero)); // the typed client sees the same lock
            Assert.Null(await locks.TryAcquireLockAsync("orders"));
            await Assert.ThrowsAsync<TimeoutException>(async () => await locks.AcquireLockAsync("orders", TimeSpan.FromMilliseconds(20)));
            Assert.False(handle.HandleLostToken.IsCancellationRequested);
        }
        await using var next = await locks.CreateLock("orders").AcquireAsync();
        Assert.True(next.GetFence().Token > first.Token);
    }

    [Fact]
    public async Task Readers_share_the_lock_and_a_writer_is_exclusive()
    {
        var locks = Get<IDistributedReaderWriterLockProvider>();
        await using (var one = await locks.AcquireReadLockAsync("a"))
        {
            await using var two = await locks.AcquireReadLockAsync("a");
            Assert.Null(await locks.TryAcquireWriteLockAsync("a"));
            var refused = Assert.Throws<InvalidOperationException>(() => two.GetFence());
            Assert.Contains("Use a lock or a write lock", refused.Message, StringComparison.Ordinal);
        }
        await using var writer = await locks.AcquireWriteLockAsync("a");
        Assert.True(writer.GetFence().Token > 0);
        Assert.Null(await locks.TryAcquireReadLockAsync("a"));
    }

    [Fact]
    public async Task A_semaphore_limits_its_holders()
    {
        var semaphore = Get<IDistributedSemaphoreProvider>().CreateSemaphore("a", 2);
        Assert.Equal(("a", 2), (semaphore.Name, semaphore.MaxCount));
        await using var one = await semaphore.AcquireAsync();
        await using (await semaphore.AcquireAsync())
            Assert.Null(await semaphore.TryAcquireAsync());
        await using var again = await semaphore.TryAcquireAsync();
        Assert.NotNull(again);
    }

    /// <summary>An application that migrates from another provider can keep its names.</summary>
    [Fact]
    public async Task Names_of_any_length_stay_distinct()
    {
        var locks = Get<IDistributedLockProvider>();
        string name = new('é', 1000);
        await using var one = await locks.AcquireLockAsync(name);
        Assert.Null(await locks.TryAcquireLockAsync(name));
        await using var other = await locks.TryAcquireLockAsync(name + "x");
        Assert.NotNull(other);
    }

    [Fact]
    public async Task The_synchronous_members_need_no_thread_of_the_pool()
    {
        await Get<QuorateClient>().ConnectAsync();
        var (locks, both, permits) = (
            Get<IDistributedLockProvider>(),
            Get<IDistributedReaderWriterLockProvider>(),
            Get<IDistributedSemaphoreProvider>()
        );
        using var late = new CancellationTokenSource();
        await StarvedPool.RunAsync(() =>
        {
            using (var held = locks.AcquireLock("a"))
            {
                Assert.True(held.GetFence().Token > 0);
                Assert.Null(locks.TryAcquireLock("a"));
                Assert.Throws<TimeoutException>(() => locks.AcquireLock("a", TimeSpan.FromMilliseconds(20)));
                new Thread(late.Cancel).Start();
                Assert.ThrowsAny<OperationCanceledException>(() => locks.AcquireLock("a", cancellationToken: late.Token));
            }
            using (locks.AcquireLock("a"))
            using (both.AcquireReadLock("a"))
            using (permits.AcquireSemaphore("a", 1))
                Assert.Null(both.TryAcquireWriteLock("a"));
            both.AcquireWriteLock("a").Dispose();
        });
    }
}
