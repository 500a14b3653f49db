using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Integrations.Tests.Services;

public sealed class ResolutionTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly QuorateClient _client;
    private readonly ServiceHosts _hosts;

    public ResolutionTests()
    {
        _client = QuorateInMemory.Start(out string address);
        _hosts = new(address);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        await _client.DisposeAsync();
    }

    [Fact]
    public async Task The_two_lines_suffice_even_if_the_service_starts_after_the_first_lookup()
    {
        var caller = await _hosts.StartCallerAsync();
        Assert.Empty(await caller.ListAsync());
        string[] urls = [.. (await _hosts.StartOrdersAsync()).Urls, .. (await _hosts.StartOrdersAsync()).Urls];
        await caller.ExpectAsync(urls);

        Assert.NotEqual(await caller.Http().GetStringAsync("http://ORDERS"), await caller.Http().GetStringAsync("http://orders/a?b"));
        Assert.NotEmpty(await caller.Http().GetStringAsync("https+http://orders"));
        Assert.Equal(urls.Order(), await caller.ListAsync("Orders"));
        Assert.Empty(_hosts.Log.Messages());
    }

    [Fact]
    public async Task The_first_scheme_with_endpoints_is_used_and_an_IP_address_gets_the_name_for_TLS()
    {
        await _hosts.StartOrdersAsync("ServiceRegistration:Address=http://192.0.2.1; https://192.0.2.1; named=https://node");
        var caller = await _hosts.StartCallerAsync();
        async Task<string?> HostOf(string url) => (await caller.ResolveAsync(url)).Endpoints[0].Features.Get<IHostNameFeature>()?.HostName;

        await caller.ExpectAsync(["https://192.0.2.1"], "https+http://orders");
        await caller.ExpectAsync(["http://192.0.2.1"]);
        Assert.Equal("orders", await HostOf("https://orders"));
        Assert.Null(await HostOf("https://_named.orders"));
        Assert.Empty(await caller.ListAsync("http://_named.orders"));
        Assert.True(_hosts.Log.Contains("No endpoint matches"));
    }

    [Fact]
    public async Task Other_hosts_pass_through_while_Quorate_is_down()
    {
        var caller = await _hosts.StartCallerAsync($"ConnectionStrings:quorate=127.0.0.1:{Ports.Free()}");
        var factory = caller.Services.GetServices<IServiceEndpointProviderFactory>().Last();
        bool IsAsked(string url) => ServiceEndpointQuery.TryParse(url, out var query) && factory.TryCreateProvider(query, out _);

        Assert.True(IsAsked("http://intranet"));
        Assert.DoesNotContain(["https://example.com", "http://localhost", "http://[::1]", "http://search:9200"], IsAsked);
        Assert.NotEmpty(await caller.Http().GetStringAsync(caller.Urls.Single()));
        Assert.IsType<System.Net.DnsEndPoint>(
            Assert.Single((await caller.ResolveAsync("http://intranet").WaitAsync(Wait.Timeout)).Endpoints).EndPoint
        );
    }

    [Fact]
    public async Task Configuration_takes_precedence_in_either_order()
    {
        await PutAsync("a", "http://127.0.0.1:1");
        const string Setting = "Services:orders:http=http://127.0.0.1:2";
        var reversed = await _hosts.StartAsync(static s => s.AddQuorateServiceEndpointProvider().AddServiceDiscovery(), Setting);

        Assert.Equal(["http://127.0.0.1:2"], await reversed.ListAsync());
        Assert.Equal(["http://127.0.0.1:2"], await (await _hosts.StartCallerAsync(Setting)).ListAsync());
    }

    [Fact]
    public async Task Malformed_entries_and_loopback_addresses_of_other_machines_are_ignored()
    {
        foreach (
            string value in new[]
            {
                "x",
                "null",
                "{}",
                """{"service":"orders","instance":"","machine":"","state":"ready","endpoints":[null]}""",
            }
        )
            await Map.SetAsync(value, Encoding.UTF8.GetBytes(value));
        await PutAsync("relative", "path");
        await PutAsync("remote", "http://localhost:1", machine: "elsewhere");
        await PutAsync("valid", "http://127.0.0.1:2");

        await (await _hosts.StartCallerAsync()).ExpectAsync(["http://127.0.0.1:2"]);
        Assert.True(_hosts.Log.Contains("is not a service instance"));
    }

    [Fact]
    public async Task A_lost_entry_stays_while_it_responds_until_it_withdraws_or_its_grace_period_ends()
    {
        var caller = await _hosts.StartCallerAsync();
        var hasty = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceEndpointProvider(static o => o.GracePeriod = TimeSpan.FromSeconds(1))
        );
        string[] urls = [caller.Urls.Single(), hasty.Urls.Single(), $"http://127.0.0.1:{Ports.Free()}"];
        await Task.WhenAll(urls.Select(url => PutAsync(url, url)));
        await caller.ExpectAsync(urls);
        await hasty.ExpectAsync(urls);

        using var other = new ProbedPort();
        await PutAsync("other", other.Url);
        await Map.RemoveManyAsync(urls);
        await hasty.ExpectAsync([other.Url]);
        await caller.ExpectAsync([.. urls[..2], other.Url]);
        await PutAsync("another application at the same address", urls[1], "unhealthy");
        await caller.ExpectAsync([urls[0], other.Url]);
        await PutAsync("other", other.Url, "stopping");
        await Map.RemoveAsync("other");
        await PutAsync(urls[0], urls[0], "stopping");
        await Map.RemoveAsync(urls[0]);
        await PutAsync("last", "http://127.0.0.1:1");
        await caller.ExpectAsync(["http://127.0.0.1:1"]);
    }

    [Fact]
    public async Task A_closed_port_is_noticed_without_a_request_and_gets_no_grace_period_when_another_program_opens_it()
    {
        var caller = await _hosts.StartAsync(static s => s.AddQuorateServiceEndpointProvider(static o => o.ProbeContinuously = true));
        string[] urls = [caller.Urls.Single(), $"http://127.0.0.1:{Ports.Free()}"];
        await PutAsync("crashed", urls[1]);
        await caller.ExpectAsync(urls[1..]);
        await PutAsync("running", urls[0]);
        await caller.ExpectAsync(urls[..1]);

        await _hosts.StartAsync(static _ => { }, "urls=" + urls[1]);
        await caller.ExpectAsync(urls);
        await Map.RemoveManyAsync(["running", "crashed"]);
        await caller.ExpectAsync(urls[..1]);
    }

    [Fact]
    public async Task An_entry_that_has_outlived_a_closed_port_has_its_grace_period_again()
    {
        var clock = new FakeTimeProvider();
        var caller = await _hosts.StartAsync(s =>
            s.AddSingleton<TimeProvider>(clock).AddQuorateServiceEndpointProvider(static o => o.ProbeContinuously = true)
        );
        string[] urls = [caller.Urls.Single(), $"http://127.0.0.1:{Ports.Free()}"];
        await PutAsync("blocked", urls[1]);
        await PutAsync("other", urls[0]);
        await caller.ExpectAsync(urls[..1]);
        await _hosts.StartAsync(static _ => { }, "urls=" + urls[1]);
        await caller.ExpectAsync(urls);

        clock.Advance(TimeSpan.FromMinutes(2));
        await Map.RemoveAsync("blocked");
        await PutAsync("other", urls[0], "unhealthy");
        await caller.ExpectAsync(urls[1..]);
    }

    [Fact]
    public async Task Instances_can_share_an_IP_address_that_belongs_to_another_machine()
    {
        int port = Ports.Free();
        string[] settings = [$"urls=http://127.0.0.1:{port}", "ServiceRegistration:Address=192.0.2.1"];
        string[] shared = [$"http://192.0.2.1:{port}"];
        var orders = await _hosts.StartOrdersAsync(settings);
        var caller = await _hosts.StartCallerAsync();
        await caller.ExpectAsync(shared);

        await orders.Services.GetRequiredService<IServer>().StopAsync(default); // frees the port, as if it ran on another machine
        await _hosts.StartAsync(static s => s.AddQuorateServiceRegistration("billing"), settings);
        await caller.ExpectAsync(shared, "http://billing");
        Assert.Equal(shared, await (await _hosts.StartCallerAsync()).ListAsync());
    }

    [Fact]
    public async Task An_unknown_host_is_reported_as_a_service_without_instances()
    {
        var caller = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceEndpointProvider()
                .AddHttpClient("offline")
                .ConfigurePrimaryHttpMessageHandler(static () =>
                    new SocketsHttpHandler
                    {
                        UseProxy = false,
                        ConnectCallback = static (_, _) => throw new SocketException((int)SocketError.HostNotFound),
                    }
                )
        );

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => caller.Http("offline").GetStringAsync("http://orders"));
        Assert.Equal(HttpRequestError.NameResolutionError, failure.HttpRequestError);
        Assert.IsType<SocketException>(failure.InnerException);
        Assert.Contains("no ready instance of http://orders", failure.Message);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Another_service_on_the_same_port_replaces_an_entry_unless_the_address_may_be_shared(bool isConfigured)
    {
        string url = $"http://127.0.0.1:{Ports.Free()}";
        string[] settings = ["urls=" + url, "ServiceRegistration:Address=" + (isConfigured ? url : "")];
        var orders = await _hosts.StartOrdersAsync(settings);
        var caller = await _hosts.StartCallerAsync();
        await caller.ExpectAsync([url]);

        await orders.Services.GetRequiredService<IServer>().StopAsync(default); // its session remains, as after a crash
        await _hosts.StartAsync(static s => s.AddQuorateServiceRegistration("billing"), settings);
        await caller.ExpectAsync([url], "http://billing");
        Assert.Equal(isConfigured ? [url] : [], await (await _hosts.StartCallerAsync()).ListAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_grace_period_does_not_end_during_an_outage()
    {
        var caller = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceEndpointProvider(static o => o.GracePeriod = TimeSpan.FromSeconds(5))
        );
        await PutAsync("lost", caller.Urls.Single());
        await caller.ExpectAsync(caller.Urls);
        await Map.RemoveAsync("lost");
        await PutAsync("last", "http://127.0.0.1:1");
        string[] urls = [.. caller.Urls, "http://127.0.0.1:1"];
        await caller.ExpectAsync(urls);

        await QuorateInMemory.StopMemberAsync(_client);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => Map.CountAsync()); // after the session timeout of ten seconds
        Assert.Equal(urls.Order(), await caller.ListAsync());
    }

    [Fact]
    public async Task An_HTTPS_instance_is_verified_by_the_name_of_its_service_and_answers_probes()
    {
        using var authority = new Authority();
        string certificate = authority.AsPkcs12(authority.Issue("orders", host: "orders"), "p");
        var server = await _hosts.StartAsync(
            static _ => { },
            "urls=https://127.0.0.1:0",
            "Kestrel:Certificates:Default:Path=" + certificate,
            "Kestrel:Certificates:Default:Password=p"
        );
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(authority.File);
        var caller = await _hosts.StartAsync(s =>
            s.AddQuorateServiceEndpointProvider(static o => o.ShouldApplyHostNameMetadata = static _ => true)
                .AddHttpClient("tls")
                .ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } })
        );
        string[] urls = [server.Urls.Single(), $"https://127.0.0.1:{Ports.Free()}"];
        await Task.WhenAll(urls.Select(url => PutAsync(url, url)));
        await caller.ExpectAsync(urls, "https://orders");

        await Map.RemoveManyAsync(urls);
        await caller.ExpectAsync(urls[..1], "https://orders");
        Assert.EndsWith(" orders", await caller.Http("tls").GetStringAsync("https://orders"));
        Assert.Empty(_hosts.Log.Messages());
    }

    [Fact]
    public async Task A_request_for_one_instance_is_not_retried_at_another()
    {
        var caller = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceEndpointProvider()
                .AddHttpClient("retrying")
                .AddStandardResilienceHandler(static o => o.Retry.Delay = TimeSpan.Zero)
        );
        string[] urls = [$"http://127.0.0.1:{Ports.Free()}", caller.Urls.Single()];
        await Task.WhenAll(urls.Select(url => PutAsync(url, url)));
        await caller.ExpectAsync(urls);

        await Assert.ThrowsAsync<HttpRequestException>(() => caller.Http("retrying").GetStringAsync(urls[0]));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task One_retry_avoids_a_dead_instance_in_either_order_of_the_handlers(bool resolvesFirst)
    {
        var caller = await _hosts.StartAsync(s =>
        {
            s.AddSingleton<TimeProvider>(new FakeTimeProvider()); // an ejection of the dead instance would outlast its restart
            var http = s.AddQuorateServiceEndpointProvider().AddHttpClient("retrying");
            if (resolvesFirst)
                http.AddServiceDiscovery();
            http.AddStandardResilienceHandler(static o => (o.Retry.Delay, o.Retry.MaxRetryAttempts) = (TimeSpan.Zero, 1));
            if (!resolvesFirst)
                http.AddServiceDiscovery();
        });
        string[] urls = [$"http://127.0.0.1:{Ports.Free()}", caller.Urls.Single()];
        await Task.WhenAll(urls.Select(url => PutAsync(url, url)));
        await caller.ExpectAsync(urls);

        await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => caller.Http("retrying").GetStringAsync("http://orders")));
        await caller.ExpectAsync(urls[1..]);
        await _hosts.StartAsync(static _ => { }, "urls=" + urls[0]);
        await caller.ExpectAsync(urls);
    }

    private QuorateMap<string, byte[]> Map => _client.GetMap<string, byte[]>(ServiceHosts.Registry);

    private Task<long> PutAsync(string instance, string url, string state = "ready", string? machine = null) =>
        Map.PutAsync(instance, url, state, machine);
}
