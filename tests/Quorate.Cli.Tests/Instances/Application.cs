using System.Net.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Instances;

/// <summary>A web application with an embedded member, whose stop a slow request can delay.</summary>
internal sealed class Application(WebApplication app) : IAsyncDisposable
{
    private readonly TaskCompletionSource _entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _request = Task.CompletedTask;
    private Task? _stopping;

    public QuorateMember Member { get; } = app.Services.GetRequiredService<QuorateMember>();

    public QuorateClient Client => app.Services.GetRequiredService<QuorateClient>();

    public HttpClient Http { get; } = new();

    public async Task StartAsync()
    {
        app.Urls.Add("http://127.0.0.1:0");
        app.MapQuorate("");
        app.MapGet("/slow", _ =>
        {
            _entered.SetResult();
            return _finished.Task;
        });
        await app.StartAsync();
        Http.BaseAddress = new Uri(app.Urls.First());
    }

    /// <summary>Begins the stop while a request is open, which ends at <see cref="StopAsync"/>.</summary>
    public async Task DrainAsync()
    {
        _request = Http.GetStringAsync("/slow");
        await _entered.Task.WaitAsync(Wait.Timeout);
        AnnounceStop();
        _stopping = app.StopAsync();
    }

    /// <summary>Raises ApplicationStopping. The web server still accepts requests, as it does while another service delays the stop.</summary>
    public void AnnounceStop() => app.Lifetime.StopApplication();

    /// <summary>Raises ApplicationStopping with a callback that blocks all earlier ones until <see cref="StopAsync"/>.</summary>
    public void BlockInStoppingCallback()
    {
        app.Lifetime.ApplicationStopping.Register(() => _finished.Task.Wait());
        _request = Task.Run(AnnounceStop);
    }

    public Task StopAsync()
    {
        _finished.TrySetResult();
        return Task.WhenAll(_request, _stopping ??= app.StopAsync()).WaitAsync(2 * Wait.Timeout);
    }

    public async ValueTask DisposeAsync()
    {
        if (Http.BaseAddress is not null)
            await StopAsync();
        await app.DisposeAsync();
        Http.Dispose();
    }
}
