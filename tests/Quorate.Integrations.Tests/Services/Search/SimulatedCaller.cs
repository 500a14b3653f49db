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
    private readonly HttpMessageInvoker _forwarder;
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
        if (drawn.HasTolerantBreaker)
            services
                .ConfigureAll<HttpStandardResilienceOptions>(static o => MakeTolerant(o.CircuitBreaker))
                .ConfigureAll<HttpStandardHedgingResilienceOptions>(static o => MakeTolerant(o.Endpoint.CircuitBreaker));
        if (drawn.Handlers == Handlers.AspireDefaults)
            services.ConfigureHttpClientDefaults(AddHandlers);
        else
            AddHandlers(services.AddHttpClient("orders"));
        _services = services.BuildServiceProvider();
        _forwarder = Track(_services.GetRequiredService<IServiceDiscoveryHttpMessageHandlerFactory>().CreateHandler(_service));
        _http =
            drawn.Handlers == Handlers.Forwarder
                ? _forwarder
                : Track(_services.GetRequiredService<IHttpMessageHandlerFactory>().CreateHandler("orders"));
    }

    /// <summary>Returns all requests. The sickness starts at second 0, and the caller sends 40 requests per second until it ends.</summary>
    public async Task<List<SimulatedRequest>> RunAsync()
    {
        await _registry.PutAsync("warming up", _service.Ports[^1].Url, "unhealthy");
        if (_case.Load == Load.LongPolls)
        {
            await PublishAsync(_case.Instances, "ready", first: Math.Min(_case.Sick, _case.Instances - 1));
            await StartAsync(RequestKind.LongPoll, -_case.HealthySeconds, _random.Next(2) == 0 ? 2 : 200);
        }
        await PublishAsync(_case.Instances, "ready");
        await SendAsync(-_case.HealthySeconds, _case.HealthySeconds, perSecond: 40);
        _service.IsSick = true;
        for (int second = 0; second < SickSeconds; second += 5)
        {
            if (_case.Sickness == Sickness.FlappingCheck || (_case.Sickness == Sickness.FailedCheck && second == 0))
                await PublishAsync(_case.Sick, second % 10 == 0 ? "unhealthy" : "ready");
            if (_case.Sickness is Sickness.ImpatientUser or Sickness.ThrottledUser)
                await StartAsync(_case.Sickness == Sickness.ImpatientUser ? RequestKind.Abandoned : RequestKind.Throttled, second, 5);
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
        _forwarder.Dispose();
        await _services.DisposeAsync();
        _service.Dispose();
    }

    private static void MakeTolerant(HttpCircuitBreakerStrategyOptions breaker) =>
        (breaker.FailureRatio, breaker.MinimumThroughput) = (0.6, 1000);

    private HttpMessageInvoker Track(HttpMessageHandler handler)
    {
        var outermost = _service.CreateTracker();
        outermost.InnerHandler = handler;
        return new(outermost);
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
    private async Task PublishAsync(int count, string state, int first = 0)
    {
        for (int i = first; i < count; i++)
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
        int atOnce = _case.Load == Load.Bursts && _service.IsSick ? seconds * perSecond : 1;
        for (int i = 0; i < seconds * perSecond; i++)
        {
            for (int started = 0; i % atOnce == 0 && started < atOnce; started++)
            {
                bool isBad = _service.IsSick && _case.Sickness == Sickness.BadRequests && _random.Next(100) == 0;
                await StartAsync(isBad ? RequestKind.Bad : RequestKind.Ordinary, start + ((double)i / perSecond), 1);
            }
            if (_service.IsSick && _case is { Load: Load.LongPolls, AllAreHealthy: true } && _random.Next(4) == 0)
                await StartAsync(RequestKind.LongPoll, start, 1);
            _time.Advance(TimeSpan.FromSeconds(1) / perSecond);
            await _service.SettleAsync();
        }
    }

    private async Task StartAsync(RequestKind kind, double second, int count)
    {
        for (int i = 0; i < count; i++)
        {
            var request = new SimulatedRequest(_requests.Count, second, kind)
            {
                IsStream = _case.StreamShare > 0 && _random.NextDouble() < _case.StreamShare,
            };
            _requests.Add(request);
            request.Succeeded = CallAsync(request);
            await _service.SettleAsync();
        }
    }

    private string UrlOf(RequestKind kind) =>
        (_case.Handlers, kind) switch
        {
            (Handlers.AspireDefaults, _) => "https+http://orders/",
            (Handlers.Forwarder, RequestKind.Abandoned or RequestKind.Throttled) => _service.Ports[0].Url,
            _ => "http://orders/",
        };

    private async Task<bool> CallAsync(SimulatedRequest sent)
    {
        bool isPoll = sent.Kind == RequestKind.LongPoll;
        double seconds = sent.Kind switch
        {
            RequestKind.Abandoned => 0.5,
            RequestKind.LongPoll => 100,
            _ => _case.Retries ? 35 : 10,
        };
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(seconds), _time);
        using var request = new HttpRequestMessage(_case.IsPost ? HttpMethod.Post : HttpMethod.Get, UrlOf(sent.Kind));
        request.Options.Set(SimulatedService.Key, sent);
        try
        {
            var response = await (isPoll ? _forwarder : _http).SendAsync(request, timeout.Token);
            if (response.Content.Headers.ContentType is { MediaType: "text/event-stream" })
                return true; // it stays open
            using (response)
                await response.Content.LoadIntoBufferAsync(timeout.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or ExecutionRejectedException)
        {
            return false;
        }
    }
}
