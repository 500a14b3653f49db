using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Shell;

namespace Quorate.Client.Tests.Examples;

/// <summary>Runs the example of a custom primitive.</summary>
public class CustomPrimitivePageTests
{
    // printed
    internal sealed record Reserve(string Seat, string Guest);

    internal sealed class Seats : CustomPrimitive<Reserve, bool>
    {
        public override bool Answer(Reserve request, CustomRows rows)
        {
            if (rows.Get<string>(request.Seat) is not null)
                return false;
            rows.Set(request.Seat, request.Guest);
            return true;
        }
    }

    // /printed

    [Fact]
    public async Task Seats_are_reserved_once()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddLogging();
        builder.Services.AddQuorate(o => (o.Storage, o.ZooKeeper, o.TickTime) = ("memory", "127.0.0.1:0", 1000));
        // printed
        builder.Services.AddQuoratePrimitive("seats", new Seats()); // at every member
        // /printed
        using var host = builder.Build();
        var member = host.Services.GetRequiredService<QuorateMember>();
        await host.StartAsync();
        await member.Serving;
        await using (var quorate = QuorateClient.Create(member.ZooKeeper))
        {
            // printed
            bool mine = await quorate.GetCustom<Reserve, bool>("seats", "tonight").AskAsync(new Reserve("a1", "Ada"));
            // /printed
            Assert.True(mine);
            Assert.False(await quorate.GetCustom("seats", "tonight").AskAsync<Reserve, bool>(new Reserve("a1", "Bob")));
        }
        await host.StopAsync();
    }
}
