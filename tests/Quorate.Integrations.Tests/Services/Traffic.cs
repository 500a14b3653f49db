using System.Collections.Concurrent;

namespace Quorate.Integrations.Tests.Services;

/// <summary>Sends concurrent requests to the sample. Disposing it throws if one has failed.</summary>
internal sealed class Traffic : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, bool> _answers = new();
    private readonly Task[] _senders;
    private volatile bool _isStopped;

    public Traffic(HttpClient http, string url) => _senders = [.. Enumerable.Range(0, 4).Select(_ => Task.Run(() => SendAsync(http, url)))];

    /// <summary>Waits for a new answer from each of the instances.</summary>
    public async Task ReachAsync(params ChildProcess[] instances)
    {
        _answers.Clear();
        await Wait.UntilAsync(() =>
            _senders.Any(static one => one.IsCompleted) || instances.All(one => _answers.ContainsKey($"orders from process {one.Pid}\n"))
        );
        await Task.WhenAll(_senders.Where(static one => one.IsCompleted));
    }

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await Task.WhenAll(_senders);
    }

    private async Task SendAsync(HttpClient http, string url)
    {
        while (!_isStopped)
        {
            _answers[await http.GetStringAsync(url)] = true;
            await Task.Delay(Random.Shared.Next(50));
        }
    }
}
