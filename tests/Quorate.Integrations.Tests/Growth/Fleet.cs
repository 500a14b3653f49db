using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Integrations.Tests.Growth;

/// <summary>Runs the instances of an application on one member, and measures the traffic that their events cause.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    private const int QuietRounds = 8;

    private readonly Queue<IHost> _oldestFirst = new();
    private readonly Application _application;
    private readonly FrameCounter _counter;

    public Fleet(Application application, int size)
    {
        (_application, Size) = (application, size);
        Client = QuorateInMemory.Start(out string address);
        _counter = new FrameCounter(address, countsReads: !application.PollsEachSecond);
    }

    /// <summary>Gets a client whose traffic is not counted.</summary>
    public QuorateClient Client { get; }

    public string Address => _counter.Address;

    public FakeTimeProvider Clock { get; } = new(DateTimeOffset.UtcNow);

    /// <summary>Gets the number of jobs, services or similar items that each instance has.</summary>
    public int Size { get; }

    public IEnumerable<string> Names => Enumerable.Range(0, Size).Select(static number => $"item{number}");

    public int Instances => _oldestFirst.Count;

    public async Task StartAsync(int instances)
    {
        await _application.PrepareAsync(this);
        for (int i = 0; i < instances; i++)
            await AddAsync();
        await SettleAsync();
    }

    /// <summary>Returns the traffic of an event and of all its consequences.</summary>
    public async Task<Frames> MeasureAsync(Func<Fleet, Task> cause)
    {
        var before = _counter.Total;
        await cause(this);
        await SettleAsync();
        return _counter.Total - before;
    }

    /// <summary>Replaces the oldest instances one by one. The oldest is the most expensive, because it holds the locks.</summary>
    public async Task ReplaceAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            await AddAsync();
            await SettleAsync(); // an instance that sees both changes at once would react only once
            await StopAsync(_oldestFirst.Dequeue());
        }
    }

    /// <summary>Ends the oldest instance's session without any release, as a crash does. The instance then starts over.</summary>
    public Task CrashAsync()
    {
        _oldestFirst.Enqueue(_oldestFirst.Dequeue());
        return QuorateInMemory.ExpireSessionAsync(ClientOf(_oldestFirst.Last()));
    }

    public Task ReconnectAsync()
    {
        _counter.Cut();
        return Task.WhenAll(_oldestFirst.Select(ReadAsync));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_oldestFirst.Select(StopAsync));
        await _counter.DisposeAsync();
        await Client.DisposeAsync();
    }

    private static QuorateClient ClientOf(IHost host) => host.Services.GetRequiredService<QuorateClient>();

    private static async Task ReadAsync(IHost host) => await ClientOf(host).GetCounter("connected").GetAsync();

    private static async Task StopAsync(IHost host)
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private async Task AddAsync()
    {
        var host = _application.Build(this);
        await host.StartAsync();
        _oldestFirst.Enqueue(host);
        await ReadAsync(host);
    }

    /// <summary>Waits until the traffic has ended. A round passes through the thread pool and the member, so it slows down with them.</summary>
    private async Task SettleAsync()
    {
        using var limit = new CancellationTokenSource(Wait.Timeout);
        for (int quiet = 0; quiet < QuietRounds; )
        {
            var before = _counter.Total;
            await Task.Delay(5, limit.Token);
            await Client.GetCounter("rounds").GetAsync(limit.Token);
            quiet = _counter.Total == before ? quiet + 1 : 0;
        }
    }
}
