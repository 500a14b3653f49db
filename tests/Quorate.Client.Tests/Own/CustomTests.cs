using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Client.Tests.Own;

/// <summary>A primitive that an application has written itself, at its own member.</summary>
public sealed class CustomTests : IAsyncLifetime
{
    private sealed record Reserve(string Seat, string Guest);

    private sealed record Reserved(bool IsDone, int Taken);

    private sealed class Theatre : CustomPrimitive<Reserve, Reserved>
    {
        public override Reserved Answer(Reserve request, CustomRows rows)
        {
            if (request.Guest.Length == 0)
                throw new ArgumentException("who comes?");
            bool isFree = rows.Get<string>("seat/" + request.Seat) is null;
            rows.Set("seat/" + request.Seat, rows.Get<string>("seat/" + request.Seat) ?? request.Guest);
            if (request.Seat == "none")
                rows.Remove("seat/none");
            rows.Set("last", rows.Now);
            return new(isFree, rows.Read<string>("seat/").Count());
        }
    }

    /// <summary>Does not end until it is told to.</summary>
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

    public CustomTests() =>
        _services = new ServiceCollection()
            .AddLogging()
            .AddQuorate(o => (o.Storage, o.ZooKeeper, o.TickTime) = ("memory", "127.0.0.1:0", 1000))
            .AddQuoratePrimitive("theatre", new Theatre())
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
    public async Task Its_function_answers_and_keeps_its_rows()
    {
        var tonight = _client.GetCustom("theatre", "tonight");
        Assert.Equal(new Reserved(true, 1), await tonight.AskAsync<Reserve, Reserved>(new("a1", "Ada")));
        Assert.Equal(new Reserved(false, 1), await tonight.AskAsync<Reserve, Reserved>(new("a1", "Bob")));
        Assert.Equal(new Reserved(true, 2), await tonight.AskAsync<Reserve, Reserved>(new("b1", "Bob")));
        Assert.Equal(new Reserved(true, 2), await tonight.AskAsync<Reserve, Reserved>(new("none", "Eve")));
        Assert.Equal(new Reserved(true, 1), await _client.GetCustom("theatre", "tomorrow").AskAsync<Reserve, Reserved>(new("a1", "Eve")));
        var wrong = await Assert.ThrowsAsync<InvalidOperationException>(() => tonight.AskAsync<Reserve, Reserved>(new("c1", "")));
        Assert.Contains("who comes?", wrong.Message, StringComparison.Ordinal);
        wrong = await Assert.ThrowsAsync<InvalidOperationException>(() => _client.GetCustom("cinema", "a").AskAsync<int, int>(1));
        Assert.Contains("No primitive \"cinema\" is registered at the leader", wrong.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_that_never_ends_holds_nobody_else_up()
    {
        var endless = _client.GetCustom("endless", "a");
        var stuck = await Assert.ThrowsAsync<InvalidOperationException>(() => endless.AskAsync<int, int>(0));
        Assert.Contains("nothing changed", stuck.Message, StringComparison.Ordinal);
        stuck = await Assert.ThrowsAsync<InvalidOperationException>(() => endless.AskAsync<int, int>(1));
        Assert.Contains("is still running", stuck.Message, StringComparison.Ordinal);
        Assert.Equal(1, await _client.GetCounter("others").IncrementAsync());
    }
}
