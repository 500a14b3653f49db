using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests what an operator sees of an application whose settings map has an invalid value.</summary>
[Trait("Tier", "Slow")]
public sealed class HostSettingsTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();
    private readonly string _clients = $"127.0.0.1:{Ports.Free()}";
    private readonly string _http = $"127.0.0.1:{Ports.Free()}";

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task An_instance_that_could_not_start_again_is_not_safe_to_stop_and_later_reports_its_wait()
    {
        await using var client = QuorateClient.Create(_clients);
        var settings = client.GetMap<string, string>("settings");
        await using (var running = Build())
        {
            await running.StartAsync();
            var member = running.Services.GetRequiredService<QuorateMember>();
            await settings.SetAsync("Billing:Rate", "not a number");
            await Wait.UntilAsync(async () => (await member.StatusAsync()).MembershipWarnings.Count > 0);

            var check = TestedCommand.Run("status", "--safe-to-stop", "--http", _http);
            Assert.Equal(1, check.Code);
            Assert.Contains("could not start again with them. Correct the key \"Billing:Rate\"", check.Output);
            using var outsider = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-For", "192.0.2.1" } } };
            string status = await outsider.GetStringAsync(new Uri($"http://{_http}/quorate/api/status"));
            Assert.Equal((true, false), (status.Contains("could not start again"), status.Contains("Billing")));
            await running.StopAsync();
        }

        await using var restarted = Build();
        var starting = Task.Run(() => restarted.StartAsync());
        await Wait.UntilAsync(() =>
            TestedCommand.Run("status", "--servers", _clients).Error.Contains("waits for valid settings. Correct the key \"Billing:Rate\"")
        );
        await settings.SetAsync("Billing:Rate", "1");
        await starting;
        Assert.DoesNotContain("could not start again", TestedCommand.Run("status", "--safe-to-stop", "--http", _http).Output);
        await restarted.StopAsync();
    }

    private WebApplication Build()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://{_http}");
        builder.AddQuorate(o => (o.Data, o.Listen) = (_data.Path, _clients), "settings");
        builder.Services.AddOptions<Billing>().BindConfiguration("Billing");
        var app = builder.Build();
        app.MapQuorate();
        return app;
    }

    private sealed class Billing
    {
        public decimal Rate { get; set; }
    }
}
