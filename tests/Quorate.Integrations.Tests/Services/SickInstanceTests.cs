using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.Time.Testing;
using Quorate.ServiceDiscovery;

namespace Quorate.Integrations.Tests.Services;

/// <summary>Checks on real sockets what <see cref="Search.SickInstanceSearch"/> simulates, and what it cannot reach.</summary>
public sealed class SickInstanceTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly QuorateClient _client;
    private readonly ServiceHosts _hosts;
    private readonly HttpClient _http = new();
    private int _sickAttempts;

    public SickInstanceTests()
    {
        _client = QuorateInMemory.Start(out string address);
        _hosts = new(address);
    }

    private QuorateMap<string, byte[]> Registry => _client.GetMap<string, byte[]>(ServiceHosts.Registry);

    public Task InitializeAsync() => Task.CompletedTask;

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _hosts.DisposeAsync();
        await _client.DisposeAsync();
    }

    [Fact]
    public async Task An_instance_that_keeps_failing_is_ejected_for_ever_longer_and_reported()
    {
        string[] urls = await StartInstancesAsync(FailAsync);
        var clock = new FakeTimeProvider();
        var caller = await _hosts.StartAsync(s =>
            s.AddSingleton<TimeProvider>(clock).AddQuorateServiceEndpointProvider(static o => o.ProbeContinuously = true)
        );
        using var metrics = new Metrics(caller);
        await caller.ExpectAsync(urls);
        async Task SendAsync()
        {
            for (int i = 0; i < 12; i++)
                (await caller.Http().GetAsync("http://orders")).Dispose();
        }

        await SendAsync();
        Assert.Equal(3, _sickAttempts);
        await caller.ExpectAsync(urls[1..]);
        Assert.True(_hosts.Log.Contains($"{urls[0]} of http://orders"));
        await Wait.UntilAsync(() => metrics.Read().ContainsKey("quorate.service.probes responded"));
        Assert.Equal(
            [
                "attempts failed 3",
                "attempts succeeded 9",
                "ejections 1",
                "endpoints ejected 1",
                "endpoints unavailable 0",
                "endpoints used 2",
            ],
            metrics.Read().Select(static one => $"{one.Key.Split('.')[^1]} {one.Value}").Order().SkipLast(1)
        );
        string page = await File.ReadAllTextAsync(Checkout.PathOf("docs/reference/hosting/services.md"));
        Assert.All(metrics.Read().Keys.SelectMany(static key => key.Split(' ')), word => Assert.Contains($"`{word}`", page));

        foreach (int seconds in new[] { 30, 60, 90, 120, 150, 180, 210, 240, 270, 300, 300 })
        {
            int before = _sickAttempts;
            for (int second = 10; second <= seconds; second += 10)
            {
                Assert.Equal(before, _sickAttempts);
                clock.Advance(TimeSpan.FromSeconds(10));
                for (int i = 0; i < 3; i++)
                    (await caller.Http().GetAsync("http://orders")).Dispose();
            }
            Assert.Equal(before + 1, _sickAttempts);
        }
    }

    [Fact]
    public async Task An_instance_that_hangs_loses_its_share_before_the_first_timeout()
    {
        string[] urls = await StartInstancesAsync(static context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        var caller = await _hosts.StartAsync(static s =>
            s.AddSingleton<TimeProvider>(new FakeTimeProvider()).AddQuorateServiceEndpointProvider()
        );
        await caller.ExpectAsync(urls);

        using var giveUp = new CancellationTokenSource();
        for (int i = 0; i < 30; i++)
        {
            int before = _sickAttempts;
            var call = caller.Http().GetStringAsync("http://orders", giveUp.Token);
            await Wait.UntilAsync(() => call.IsCompleted || _sickAttempts > before);
        }
        await giveUp.CancelAsync();
        Assert.Equal(2, _sickAttempts);
    }

    [Theory, InlineData(true, false), InlineData(false, false), InlineData(true, true)]
    public async Task YARP_avoids_an_instance_that_keeps_failing(bool resolvesDestinations, bool failsInBody)
    {
        string[] urls = await StartInstancesAsync(failsInBody ? BreakOffAsync : FailAsync);
        var proxy = await _hosts.StartProxyAsync(
            static s => s.AddSingleton<TimeProvider>(new FakeTimeProvider()).AddServiceDiscoveryForwarderFactory(),
            resolvesDestinations
        );
        await proxy.ExpectAsync(urls);

        int successesInARow = 0;
        for (int sent = 0; successesInARow < 60; sent++)
        {
            Assert.True(sent < 300, $"{_sickAttempts} of {sent} requests failed.");
            var failure = await Record.ExceptionAsync(() => _http.GetStringAsync(proxy.Urls.Single()));
            successesInARow = failure is null ? successesInARow + 1 : 0;
        }
    }

    [Theory, InlineData(1, "canceled 2"), InlineData(2, "failed 2")]
    public async Task A_cancellation_is_a_failure_only_after_a_hang(int seconds, string expected)
    {
        string[] urls = await StartInstancesAsync(static context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        var clock = new FakeTimeProvider();
        var caller = await _hosts.StartAsync(s => s.AddSingleton<TimeProvider>(clock).AddQuorateServiceEndpointProvider());
        using var metrics = new Metrics(caller);
        await caller.ExpectAsync(urls);

        using var giveUp = new CancellationTokenSource();
        List<Task> calls = [];
        while (calls.Count < 6)
        {
            calls.Add(caller.Http().GetStringAsync("http://orders", giveUp.Token));
            await Wait.UntilAsync(() => _sickAttempts + calls.Count(static call => call.IsCompleted) == calls.Count);
        }
        clock.Advance(TimeSpan.FromSeconds(seconds));
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(calls));
        Assert.Contains("quorate.service.attempts " + expected, metrics.Read().Select(static one => $"{one.Key} {one.Value}"));
    }

    [Fact]
    public async Task The_errors_of_one_user_do_not_move_the_sessions_of_YARP()
    {
        RequestDelegate answer = static context => context.Request.Path == "/bad" ? FailAsync(context) : ServiceHosts.AnswerAsync(context);
        List<string> urls = [];
        for (int i = 0; i < 3; i++)
            urls.AddRange((await _hosts.StartAsync(s => s.AddQuorateServiceRegistration("orders").AddSingleton(answer))).Urls);
        var proxy = await _hosts.StartProxyAsync(static s => s.AddServiceDiscoveryForwarderFactory(), hasAffinity: true);
        await proxy.ExpectAsync(urls);
        using var metrics = new Metrics(proxy);
        string? instance = null;
        await Wait.UntilAsync(async () =>
            await Record.ExceptionAsync(async () => instance = await _http.GetStringAsync(proxy.Urls.Single())) is null
        );

        for (int i = 0; i < 20; i++)
            (await _http.GetAsync(proxy.Urls.Single() + "/bad")).Dispose();
        Assert.DoesNotContain("quorate.service.ejections", metrics.Read().Keys);
        Assert.Equal(instance, await _http.GetStringAsync(proxy.Urls.Single()));
    }

    [Fact]
    public async Task The_instances_take_turns_for_a_caller_that_is_idle_between_its_requests()
    {
        string[] urls = await StartInstancesAsync(ServiceHosts.AnswerAsync);
        var clock = new FakeTimeProvider();
        var caller = await _hosts.StartAsync(s => s.AddSingleton<TimeProvider>(clock).AddQuorateServiceEndpointProvider());
        await caller.ExpectAsync(urls);

        string first = await caller.Http().GetStringAsync("http://orders");
        await Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromSeconds(10));
            using var metrics = new Metrics(caller);
            return !metrics.Read().ContainsKey("quorate.service.endpoints used");
        });
        Assert.NotEqual(first, await caller.Http().GetStringAsync("http://orders"));
    }

    [Fact]
    public async Task A_shared_check_leaves_the_instances_in_use_that_have_been_ready_and_are_not_stopping()
    {
        var result = HealthCheckResult.Healthy();
        Task<WebApplication> StartAsync() =>
            _hosts.StartAsync(s =>
                s.AddQuorateServiceRegistration("orders", static o => o.DrainDelay = TimeSpan.FromDays(1))
                    .AddHealthChecks()
                    .AddCheck("cache", () => result)
            );
        Task ExpectStatesAsync(params string[] states) =>
            Wait.UntilAsync(async () =>
                (
                    await Registry.ReadAllAsync().Select(static one => (string)JsonNode.Parse(one.Value)!["state"]!).ToArrayAsync()
                ).SequenceEqual(states)
            );
        var (first, second) = (await StartAsync(), await StartAsync());
        await ExpectStatesAsync("ready", "ready");
        result = HealthCheckResult.Unhealthy();
        await StartAsync();
        await ExpectStatesAsync("unhealthy", "unhealthy", "unhealthy"); // release 0.4.0 reads these states

        var caller = await _hosts.StartCallerAsync();
        await caller.ExpectAsync([.. first.Urls, .. second.Urls]);
        using var shutdownTimeout = new CancellationTokenSource();
        var stopping = second.StopAsync(shutdownTimeout.Token);
        await caller.ExpectAsync(first.Urls);
        await shutdownTimeout.CancelAsync();
        await stopping.WaitAsync(Wait.Timeout);
    }

    [Fact]
    public async Task An_unhealthy_instance_is_preferred_to_a_ready_one_that_has_crashed()
    {
        using ProbedPort unhealthy = new(),
            crashed = new(isOpen: false);
        var caller = await _hosts.StartAsync(static s => s.AddQuorateServiceEndpointProvider(static o => o.ProbeContinuously = true));
        await Registry.PutAsync("unhealthy", unhealthy.Url);
        await caller.ExpectAsync([unhealthy.Url]);
        await Registry.PutAsync("unhealthy", unhealthy.Url, "unhealthy");
        await Registry.PutAsync("crashed", crashed.Url);

        await unhealthy.WaitForProbesAsync(2);
        await caller.ExpectAsync([unhealthy.Url]);
    }

    [Fact]
    public async Task The_last_instances_outlast_their_grace_period_while_they_respond()
    {
        using ProbedPort lost = new(),
            successor = new();
        var caller = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceEndpointProvider(static o => o.GracePeriod = TimeSpan.FromMilliseconds(1))
        );
        await Registry.PutAsync("lost", lost.Url);
        await caller.ExpectAsync([lost.Url]);

        await Registry.RemoveAsync("lost"); // as when the user of the instances has been removed
        await lost.WaitForProbesAsync(3);
        Assert.Equal([lost.Url], await caller.ListAsync());
        await Registry.PutAsync("successor", successor.Url);
        await caller.ExpectAsync([successor.Url]);
    }

    [Fact]
    public async Task Probes_stop_after_a_minute_without_use_except_under_YARP()
    {
        using ProbedPort proxied = new(),
            called = new();
        await Registry.PutAsync("proxied", proxied.Url);
        await Registry.PutAsync("called", called.Url, service: "billing");
        var clock = new FakeTimeProvider();
        var proxy = await _hosts.StartProxyAsync(s =>
        {
            s.AddSingleton<TimeProvider>(clock).Configure<QuorateServiceEndpointProviderOptions>(static o => o.ProbeContinuously = true);
            s.AddHttpClient("").ConfigurePrimaryHttpMessageHandler(static () => new EchoHandler());
        });

        await proxy.Http().GetStringAsync("http://billing");
        clock.Advance(TimeSpan.FromSeconds(59));
        await called.WaitForProbesAsync(2);
        clock.Advance(TimeSpan.FromSeconds(2));
        await proxied.WaitForProbesAsync(3);
        int probes = called.Probes;
        await proxied.WaitForProbesAsync(2);
        Assert.Equal(probes, called.Probes);

        await proxy.Http().GetStringAsync("http://billing");
        await called.WaitForProbesAsync(1);
    }

    [Fact]
    public async Task A_configured_address_and_the_choice_of_an_earlier_handler_are_kept()
    {
        string[] urls = await StartInstancesAsync(ServiceHosts.AnswerAsync);
        var pinned = await _hosts.StartCallerAsync("Services:orders:http=" + urls[1]);
        var caller = await _hosts.StartAsync(s =>
            s.AddQuorateServiceEndpointProvider()
                .AddHttpClient("sticky")
                .AddHttpMessageHandler(() => new StickyHandler(new(urls[1])))
                .AddServiceDiscovery()
        );
        await caller.ExpectAsync(urls);

        foreach (var http in new[] { pinned.Http(), caller.Http("sticky") })
            for (int i = 0; i < urls.Length; i++)
                Assert.StartsWith($"{new Uri(urls[1]).Port} ", await http.GetStringAsync("http://orders"));
    }

    [Fact]
    public async Task The_Host_header_belongs_to_the_chosen_instance()
    {
        string[] urls = await StartInstancesAsync(ServiceHosts.AnswerAsync);
        var caller = await _hosts.StartAsync(s =>
        {
            s.AddQuorateServiceEndpointProvider(o =>
                o.ShouldApplyHostNameMetadata = one => ((UriEndPoint)one.EndPoint).Uri == new Uri(urls[0])
            );
            s.AddHttpClient("own resolver").AddServiceDiscovery();
        });
        await caller.ExpectAsync(urls);

        var answers = new HashSet<string>();
        for (int i = 0; i < 18; i++)
            answers.Add(await caller.Http(i % 2 == 0 ? "" : "own resolver").GetStringAsync("http://orders"));
        var expected = urls.Select(static url => new Uri(url))
            .Select(static (url, i) => $"{url.Port} {(i == 0 ? "orders" : url.Authority)}");
        Assert.Equal(expected.Order(), answers.Order());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_Host_header_of_a_retry_belongs_to_its_instance(bool resolvesFirst)
    {
        var seen = new ConcurrentDictionary<string, bool>();
        RequestDelegate answer = context =>
        {
            seen[$"{context.Connection.LocalPort} {context.Request.Host}"] = true;
            return FailAsync(context);
        };
        List<Uri> urls = [];
        for (int i = 0; i < 3; i++)
            urls.Add(new((await _hosts.StartAsync(s => s.AddQuorateServiceRegistration("orders").AddSingleton(answer))).Urls.Single()));
        var caller = await _hosts.StartAsync(s =>
        {
            s.AddQuorateServiceEndpointProvider(o => o.ShouldApplyHostNameMetadata = one => ((UriEndPoint)one.EndPoint).Uri == urls[0]);
            var http = s.AddHttpClient("retrying");
            (resolvesFirst ? http.AddServiceDiscovery() : http).AddStandardResilienceHandler(static o => o.Retry.Delay = TimeSpan.Zero);
        });
        await caller.ExpectAsync(urls.Select(static url => url.OriginalString));

        for (int i = 0; i < 6; i++)
            (await caller.Http("retrying").GetAsync("http://orders")).Dispose();
        Assert.Equal(urls.Select(static (url, i) => $"{url.Port} {(i == 0 ? "orders" : url.Authority)}").Order(), seen.Keys.Order());
    }

    private static async Task BreakOffAsync(HttpContext context)
    {
        await context.Response.WriteAsync("[1,");
        throw new InvalidOperationException("The database has failed.");
    }

    private static Task FailAsync(HttpContext context)
    {
        context.Response.StatusCode = 500;
        return Task.CompletedTask;
    }

    /// <summary>Starts three instances, of which the first has the specified behavior.</summary>
    private async Task<string[]> StartInstancesAsync(RequestDelegate first)
    {
        var sick = await _hosts.StartAsync(s =>
            s.AddQuorateServiceRegistration("orders")
                .AddSingleton<RequestDelegate>(context =>
                {
                    Interlocked.Increment(ref _sickAttempts);
                    return first(context);
                })
        );
        return [.. sick.Urls, .. (await _hosts.StartOrdersAsync()).Urls, .. (await _hosts.StartOrdersAsync()).Urls];
    }

    private sealed class EchoHandler : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent($"{request.RequestUri}") });
    }

    private sealed class StickyHandler(Uri instance) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = instance;
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Collects the metrics of one application, by their names and their attributes other than the URL.</summary>
    private sealed class Metrics : IDisposable
    {
        private readonly MeterListener _listener = new();
        private readonly ConcurrentDictionary<string, long> _values = new();

        public Metrics(WebApplication app)
        {
            var scope = app.Services.GetRequiredService<IMeterFactory>();
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == "Quorate.ServiceDiscovery" && instrument.Meter.Scope == scope)
                    listener.EnableMeasurementEvents(instrument);
            };
            _listener.SetMeasurementEventCallback<long>(
                (instrument, value, tags, _) =>
                {
                    var labels = tags.ToArray().Where(static tag => tag.Key != "quorate.service.url").Select(static tag => tag.Value);
                    string key = string.Join(' ', labels.Prepend(instrument.Name));
                    _values.AddOrUpdate(key, value, (_, sum) => instrument.IsObservable ? value : sum + value);
                }
            );
            _listener.Start();
        }

        public ConcurrentDictionary<string, long> Read()
        {
            _listener.RecordObservableInstruments();
            return _values;
        }

        public void Dispose() => _listener.Dispose();
    }
}
