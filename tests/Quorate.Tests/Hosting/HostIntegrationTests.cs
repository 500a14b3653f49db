using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Http.Data;
using Quorate.Shell;

namespace Quorate.Tests.Hosting;

/// <summary>Tests an embedded member against the defaults of meters, Kestrel and reverse proxies.</summary>
public sealed class HostIntegrationTests
{
    [Fact]
    public async Task Every_instrument_reports_the_id_that_the_member_has_now()
    {
        await using var cluster = EmbeddedCluster.Create(1, options => options.Storage = "memory");
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var factory = services.GetRequiredService<IMeterFactory>();
        using var metrics = new QuorateMetrics(cluster[1], factory);
        var ids = new HashSet<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, subscriber) =>
        {
            if (instrument.Meter.Scope == factory)
                subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => ids.Add(tags[0].Value));
        listener.SetMeasurementEventCallback<int>((_, _, tags, _) => ids.Add(tags[0].Value));
        listener.Start();

        cluster[1].Options.Id = 7; // as when an instance joins
        listener.RecordObservableInstruments();

        Assert.Equal(7, Assert.Single(ids));
    }

    [Theory, Trait("Tier", "Slow"), InlineData(null, HttpStatusCode.NotFound), InlineData(4096, HttpStatusCode.RequestUriTooLong)]
    public async Task A_long_key_fits_or_the_log_names_the_limit_of_the_application(int? limit, HttpStatusCode expected)
    {
        await using var cluster = EmbeddedCluster.Create(1, options => (options.Storage, options.HttpChanges) = ("memory", "anyone"));
        await cluster.StartAllAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestLineSize = limit ?? kestrel.Limits.MaxRequestLineSize);
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapQuorate(cluster[1]);
        await app.StartAsync();
        using var http = new HttpClient();

        using var response = await http.GetAsync($"{app.Urls.First()}/quorate/api/maps/words/{new string('\u4e2d', 1300)}");

        Assert.Equal(expected, response.StatusCode);
        await cluster[1].StopAsync();
        Assert.Equal(limit is not null, cluster.Log.GetSnapshot().Any(static line => line.Message.Contains("MaxRequestLineSize")));
    }

    [Theory]
    [InlineData("HTTP/1.1", "Accept", 60, 60), InlineData("HTTP/1.0", "Accept", 60, 50), InlineData("HTTP/1.1", "Forwarded", 51, 50)]
    [InlineData("HTTP/1.1", "X-Forwarded-For", 60, 50), InlineData("HTTP/1.1", "X-Forwarded-For", 49, 49)]
    public void A_wait_through_a_proxy_ends_before_the_usual_timeout_of_the_proxy(string protocol, string header, int asked, int waited)
    {
        var context = new DefaultHttpContext { Request = { Protocol = protocol, QueryString = new($"?wait={asked}s") } };
        context.Request.Headers[header] = "any";

        Assert.Equal(waited, LeaseQuery.WaitOf(context).TotalSeconds);
    }
}
