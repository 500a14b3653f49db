using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Quorate.Client.Tests.Hosting;

public sealed class WorkerServiceTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task Each_attempt_has_its_own_scope_and_stopping_returns_the_unfinished_item()
    {
        await using var client = member.Connect();
        await client.Groups.CreateAsync("mail", new QuorateGroupOptions { Partitions = 1, Storage = "memory" });
        var queue = client.GetGroup("mail").GetWorkQueue<string>("out");
        await queue.AddRangeAsync(["endless", "failing", "good"]);
        var disposed = new ConcurrentQueue<string>();
        var builder = Hosts.With(member.Address);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(disposed);
        builder.Services.AddQuorateWorker<Worker, string>("out", 2, new() { MaxAttempts = 2, RetryDelay = TimeSpan.Zero }, "mail");
        using var host = builder.Build();

        await host.StartAsync();
        await Wait.UntilAsync(async () => await queue.CountAsync() == 1);
        await host.StopAsync();

        Assert.Equal(["endless", "failing", "failing", "good"], disposed.Order());
        Assert.Equal(1, await queue.DeadLetters.CountAsync());
        await using var item = await queue.TakeAsync();
        Assert.Equal(("endless", 1), (item.Value, item.Attempt));
    }

    [Fact]
    public void Invalid_arguments_fail_the_registration()
    {
        var services = new ServiceCollection();
        Assert.Throws<ArgumentException>(() => services.AddQuorateWorker<Worker, string>(""));
        Assert.Throws<ArgumentOutOfRangeException>(() => services.AddQuorateWorker<Worker, string>("a", 0));
        Assert.Throws<ArgumentOutOfRangeException>(() => services.AddQuorateWorker<Worker, string>("a", 1, new() { MaxAttempts = 0 }));
    }

    private sealed class Worker(ConcurrentQueue<string> disposed) : IQuorateWorker<string>, IDisposable
    {
        private string _values = "";

        public Task RunAsync(WorkItem<string> item, CancellationToken cancellationToken)
        {
            _values += item.Value;
            return item.Value == "failing"
                ? throw new IOException()
                : Task.Delay(item.Value == "good" ? 0 : Timeout.Infinite, cancellationToken);
        }

        public void Dispose() => disposed.Enqueue(_values);
    }
}
