using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Microsoft.Extensions.Time.Testing;
using Polly;

namespace Quorate.Integrations.Tests.Services.Search;

/// <summary>Runs a case with the real registry and the real handlers, on a virtual clock.</summary>
internal sealed class SimulatedCaller : IAsyncDisposable
{
    public const int SickSeconds = 50;

    /// <summary>The time after the sickness, which outlasts a second ejection.</summary>
    public const int RecoverySeconds = 80;

    private readonly FakeTimeProvider _time = new();
    private readonly List<SimulatedRequest> _requests = [];
    private readonly SickCase _case;
    private readonly Random _random;
    private readonly SimulatedService _service;
    private readonly QuorateMap<string, byte[]> _registry;
    private readonly ServiceProvider _services;
    private readonly HttpMessageInvoker _http;
    private int _markers;

    public SimulatedCaller(SickCase drawn, QuorateClient client)
    {
        string scope = $"s{Guid.NewGuid():N}";
        (_case, _random, _service) = (drawn, new(drawn.Seed), new(drawn, _time));
        _registry = client.GetMap<string, byte[]>($"service-registry:{scope}:use-reserve");
        var services = new ServiceCollection()
            .AddSingleton(client)
            .AddSingleton<TimeProvider>(_time)
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().Build())
            .AddQuorateServiceEndpointProvider(o => (o.Scope, o.ProbeContinuously) = (scope, false));
        var jitter = new Random(drawn.Seed);
        services.ConfigureAll<HttpStandardResilienceOptions>(o => o.Retry.Randomizer = jitter.NextDouble);
        if (drawn.Handlers == Handlers.AspireDefaults)
            services.ConfigureHttpClientDefaults(AddHandlers);
        else
            AddHandlers(services.AddHttpClient("orders"));
        _services = services.BuildServiceProvider();
        var outermost = _service.CreateTracker();
        outermost.InnerHandler =
            drawn.Handlers == Handlers.Forwarder
                ? _services.GetRequiredService<IServiceDiscoveryHttpMessageHandlerFactory>().CreateHandler(_service)
                : _services.GetRequiredService<IHttpMessageHandlerFactory>().CreateHandler("orders");
        _http = new(outermost);
    }

    /// <summary>Returns all requests. The sickness starts at second 0, and the caller sends 40 requests per second until it ends.</summary>
    public async Task<List<SimulatedRequest>> RunAsync()
    {
        await _registry.PutAsync("warming up", _service.Ports[^1].Url, "unhealthy");
        await PublishAsync(_case.Instances, "ready");
        await SendAsync(-_case.HealthySeconds, _case.HealthySeconds, perSecond: 40);
        _service.IsSick = true;
        for (int second = 0; second < SickSeconds; second += 5)
        {
            if (_case.Sickness == Sickness.FlappingCheck || (_case.Sickness == Sickness.FailedCheck && second == 0))
                await PublishAsync(_case.Sick, second % 10 == 0 ? "unhealthy" : "ready");
            await SendAsync(second, 5, perSecond: 40);
        }
        _service.IsSick = false;
        await PublishAsync(_case.Sick, "ready");
        await SendAsync(SickSeconds, RecoverySeconds, perSecond: 2);
        await Wait.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(0.5));
            return _requests.TrueForAll(static one => one.Succeeded.IsCompleted);
        });
        return _requests;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _services.DisposeAsync();
        _service.Dispose();
    }

    private void AddHandlers(IHttpClientBuilder http)
    {
        if (_case.Handlers is Handlers.DiscoveryThenResilience or Handlers.DiscoveryThenHedging)
            http.AddServiceDiscovery();
        if (_case.Handlers is Handlers.Hedging or Handlers.DiscoveryThenHedging or Handlers.HedgingThenDiscovery)
            http.AddStandardHedgingHandler();
        else if (_case.Retries)
            http.AddStandardResilienceHandler();
        http.AddHttpMessageHandler(_service.CreateTracker);
        if (_case.Handlers is Handlers.AspireDefaults or Handlers.HedgingThenDiscovery)
            http.AddServiceDiscovery();
        http.ConfigurePrimaryHttpMessageHandler(() => _service).SetHandlerLifetime(Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sets the state of the first instances, and waits until the caller has seen an entry that was written afterward.</summary>
    private async Task PublishAsync(int count, string state)
    {
        for (int i = 0; i < count; i++)
            await _registry.PutAsync($"{i}", _service.Ports[i].Url, state);
        string marker = $"marker{_markers++}";
        await _registry.PutAsync(marker, _service.Ports[^1].Url, service: marker);
        var resolver = _services.GetRequiredService<ServiceEndpointResolver>();
        await Wait.UntilAsync(async () =>
            (await resolver.GetEndpointsAsync("http://" + marker, default)).Endpoints[0].EndPoint is UriEndPoint
        );
    }

    private async Task SendAsync(int start, int seconds, int perSecond)
    {
        for (int i = 0; i < seconds * perSecond; i++)
        {
            bool isBad = _service.IsSick && _case.Sickness == Sickness.BadRequests && _random.Next(100) == 0;
            var request = new SimulatedRequest(_requests.Count, start + ((double)i / perSecond), isBad);
            _requests.Add(request);
            request.Succeeded = CallAsync(request);
            await _service.SettleAsync();
            _time.Advance(TimeSpan.FromSeconds(1) / perSecond);
            await _service.SettleAsync();
        }
    }

    private async Task<bool> CallAsync(SimulatedRequest sent)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(_case.Retries ? 100 : 10), _time);
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            _case.Handlers == Handlers.AspireDefaults ? "https+http://orders/" : "http://orders/"
        );
        request.Options.Set(SimulatedService.Key, sent);
        try
        {
            using var response = await _http.SendAsync(request, timeout.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or ExecutionRejectedException)
        {
            return false;
        }
    }
}
