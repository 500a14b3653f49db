using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Client.Tests.CustomPrimitives;

/// <summary>Tests custom primitives on an embedded member.</summary>
public sealed class CustomPrimitiveTests : IAsyncLifetime
{
    private sealed record Reserve(string Seat, string Guest);

    private sealed record Reserved(bool IsDone, int Taken);

    private sealed class SeatReservations : CustomPrimitive<Reserve, Reserved>
    {
        public override Reserved Answer(Reserve request, CustomRows rows)
        {
            if (request.Guest.Length == 0)
                throw new ArgumentException("The guest is missing.");
            bool isFree = rows.Get<string>("seat/" + request.Seat) is null;
            rows.Set("seat/" + request.Seat, rows.Get<string>("seat/" + request.Seat) ?? request.Guest);
            if (request.Seat == "none")
                rows.Remove("seat/none");
            rows.Set("last", rows.Now);
            return new(isFree, rows.Read<string>("seat/").Count());
        }
    }

    /// <summary>Blocks until the event is set.</summary>
    private sealed class Endless(ManualResetEventSlim end) : CustomPrimitive<int, int>
    {
        public override int Answer(int request, CustomRows rows)
        {
            rows.Set("begun", request);
            if (request == 0)
                end.Wait();
            return request;
        }
    }

    private readonly ManualResetEventSlim _end = new();
    private readonly ServiceProvider _services;
    private QuorateClient _client = null!;

    public CustomPrimitiveTests() =>
        _services = new ServiceCollection()
            .AddLogging()
            .AddQuorate(o => (o.Storage, o.ZooKeeper, o.TickTime) = ("memory", "127.0.0.1:0", 1000))
            .AddQuoratePrimitive("seats", new SeatReservations())
            .AddQuoratePrimitive("endless", new Endless(_end))
            .BuildServiceProvider();

    public async Task InitializeAsync()
    {
        var member = _services.GetRequiredService<QuorateMember>();
        member.Start();
        await member.Serving;
        _client = QuorateClient.Create(member.ZooKeeper);
    }

    public async Task DisposeAsync()
    {
        _end.Set();
        await _client.DisposeAsync();
        await _services.DisposeAsync();
        _end.Dispose();
    }

    [Fact]
    public async Task A_custom_primitive_answers_requests_and_keeps_its_rows()
    {
        var tonight = _client.GetCustom("seats", "tonight");
        Assert.Equal(new Reserved(true, 1), await tonight.AskAsync<Reserve, Reserved>(new("a1", "Ada")));
        Assert.Equal(new Reserved(false, 1), await tonight.AskAsync<Reserve, Reserved>(new("a1", "Bob")));
        Assert.Equal(new Reserved(true, 2), await tonight.AskAsync<Reserve, Reserved>(new("b1", "Bob")));
        Assert.Equal(new Reserved(true, 2), await tonight.AskAsync<Reserve, Reserved>(new("none", "Eve")));
        Assert.Equal(new Reserved(true, 1), await _client.GetCustom("seats", "tomorrow").AskAsync<Reserve, Reserved>(new("a1", "Eve")));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => tonight.AskAsync<Reserve, Reserved>(new("c1", "")));
        Assert.Contains("The guest is missing.", error.Message, StringComparison.Ordinal);
        error = await Assert.ThrowsAsync<InvalidOperationException>(() => _client.GetCustom("cinema", "a").AskAsync<int, int>(1));
        Assert.Contains("No primitive \"cinema\" is registered at the leader", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_custom_primitive_that_never_returns_does_not_block_other_primitives()
    {
        var endless = _client.GetCustom("endless", "a");
        var stuck = await Assert.ThrowsAsync<InvalidOperationException>(() => endless.AskAsync<int, int>(0));
        Assert.Contains("nothing changed", stuck.Message, StringComparison.Ordinal);
        stuck = await Assert.ThrowsAsync<InvalidOperationException>(() => endless.AskAsync<int, int>(1));
        Assert.Contains("is still running", stuck.Message, StringComparison.Ordinal);
        Assert.Equal(1, await _client.GetCounter("others").IncrementAsync());
    }
}
