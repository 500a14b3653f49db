using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Client.Tests.CustomPrimitives;

public sealed class ReadLimitTests
{
    [Fact]
    public async Task A_function_cannot_copy_a_large_row_indefinitely()
    {
        var reader = new EndlessReader();
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddQuorate(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"))
            .AddQuoratePrimitive("reader", reader)
            .BuildServiceProvider();
        var member = services.GetRequiredService<QuorateMember>();
        member.Start();
        await member.Serving;
        await using var client = QuorateClient.Create(member.ZooKeeper);

        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetCustom("reader", "a").AskAsync<int, int>(64 * 1024));

        Assert.InRange(reader.Reads, 0, 100_000 / 65); // the time limit may end it earlier
    }

    private sealed class EndlessReader : CustomPrimitive<int, int>
    {
        public int Reads { get; private set; }

        public override int Answer(int request, CustomRows rows)
        {
            rows.Set("row", new byte[request]);
            while (rows.Get<byte[]>("row") is not null)
                Reads++;
            return Reads;
        }
    }
}
