using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Client.Tests.CustomPrimitives;

[Trait("Tier", "Slow")]
public sealed class FullMemoryTests
{
    [Fact]
    public async Task A_full_member_refuses_only_the_custom_requests_that_add_data()
    {
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddQuorate(o => (o.Storage, o.ZooKeeper, o.MemoryBudget) = ("memory", "127.0.0.1:0", 16 << 20))
            .AddQuoratePrimitive("resize", new Resize())
            .BuildServiceProvider();
        var member = services.GetRequiredService<QuorateMember>();
        member.Start();
        await member.Serving;
        await using var client = QuorateClient.Create(member.ZooKeeper);
        var row = client.GetCustom("resize", "a");
        await row.AskAsync<int, int>(100);
        await Task.WhenAll(
            client.GetCustom("resize", "b").AskAsync<int, int>(1),
            client.GetList<int>("resize/b").AddAsync(1),
            client.GetWorkQueue<int>("resize/b").AddAsync(1),
            client.GetSet<int>("resize/b").AddAsync(1)
        );
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int i = 0; i < 1_000; i++)
                await client.GetMap<int, byte[]>("filler").SetAsync(i, new byte[100_000]);
        });

        var full = await Assert.ThrowsAsync<QuorateUnavailableException>(() => row.AskAsync<int, int>(101));
        Assert.Contains("memory", full.Message, StringComparison.Ordinal);
        await foreach (var one in client.ListPrimitivesAsync("resize/b"))
            Assert.True(await client.DeletePrimitiveAsync(one.Kind, one.Name));
        Assert.Equal(100, await row.AskAsync<int, int>(100));
        Assert.Equal(100, await row.AskAsync<int, int>(50));
        Assert.Equal(50, await row.AskAsync<int, int>(0));
        Assert.Equal(0, await row.AskAsync<int, int>(0));
    }

    [Theory, InlineData(1), InlineData(16)]
    public async Task Small_requests_that_were_admitted_together_stop_adding_data_when_the_budget_is_used(int partitions)
    {
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddQuorate(o => (o.Storage, o.ZooKeeper, o.MemoryBudget) = ("memory", "127.0.0.1:0", 16 << 20))
            .AddQuoratePrimitive("resize", new Resize())
            .BuildServiceProvider();
        var member = services.GetRequiredService<QuorateMember>();
        member.Start();
        await member.Serving;
        await using var client = QuorateClient.Create(member.ZooKeeper);
        await client.Groups.CreateAsync("g", new QuorateGroupOptions { Partitions = partitions, Storage = "memory" });

        var failures = await Task.WhenAll(
            Enumerable
                .Range(0, (int)Amounts.Of(100, 400))
                .Select(i => Record.ExceptionAsync(() => client.GetGroup("g").GetCustom("resize", $"row{i}").AskAsync<int, int>(1_000_000)))
        );

        Assert.InRange(failures.Count(static failure => failure is null), 1, 12);
        Assert.Contains(failures, static failure => failure is QuorateUnavailableException);
    }

    /// <summary>Sets the size of its row, and returns the previous size.</summary>
    private sealed class Resize : CustomPrimitive<int, int>
    {
        public override int Answer(int request, CustomRows rows)
        {
            int before = rows.Get<byte[]>("row")?.Length ?? 0;
            if (request == 0)
                rows.Remove("row");
            else
                rows.Set("row", new byte[request]);
            return before;
        }
    }
}
