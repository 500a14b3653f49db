using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Lab.Bench;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>Tests a member that is embedded in an application's host.</summary>
public class HostingTests
{
    private static IHost Build(Action<QuorateOptions> configure)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddQuorate(configure);
        builder.Services.AddQuorate(_ => { });
        builder.Services.AddHealthChecks().AddQuorate();
        return builder.Build();
    }

    [Fact]
    public async Task A_host_starts_serves_and_stops_a_member()
    {
        using var host = Build(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"));
        var health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
        await host.StartAsync();
        var member = host.Services.GetRequiredService<QuorateMember>();
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        using (var client = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value))
            Assert.Equal(0, client.Create("/in-process", "x"u8).Error);
        Assert.True((await member.StatusAsync()).Serving);
        await host.StopAsync();
        Assert.False(member.IsServing);
        await Assert.ThrowsAsync<QuorateException>(() => member.StatusAsync());
    }

    [Fact]
    public async Task An_administrative_error_is_reworded_for_the_caller_but_not_for_the_audit_log()
    {
        using var host = Build(o => (o.Storage, o.ZooKeeper, o.Peer) = ("memory", "127.0.0.1:0", "127.0.0.1:0"));
        await host.StartAsync();
        var member = host.Services.GetRequiredService<QuorateMember>();
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(30));

        var error = await Assert.ThrowsAsync<QuorateException>(() => member.PromoteAsync(1));

        Assert.Equal((ChangeFailure.Refused, false), (error.ChangeFailure, error.IsTransient));
        Assert.EndsWith("is already a voter", error.Message, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task An_exception_on_the_event_loop_stops_the_member_and_its_host()
    {
        using var host = Build(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"));
        await host.StartAsync();
        var member = host.Services.GetRequiredService<QuorateMember>();
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(30));
        using var client = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value);
        var query = member.QueryAsync<int>(_ => throw new InvalidOperationException("thrown by the test"));
        Assert.Equal(
            "thrown by the test",
            Assert.IsType<InvalidOperationException>(await member.Ended.WaitAsync(TimeSpan.FromSeconds(30))).Message
        );
        Assert.False(member.IsLive);
        Assert.False(member.IsServing);
        await Assert.ThrowsAsync<QuorateException>(() => query);
        await host.WaitForShutdownAsync().WaitAsync(TimeSpan.FromSeconds(30));
        (int exitCode, Environment.ExitCode) = (Environment.ExitCode, 0); // restores the exit code of the test runner
        Assert.Equal(1, exitCode);
        await Assert.ThrowsAsync<QuorateException>(() => member.StatusAsync());
    }

    [Fact]
    public async Task Two_members_in_one_process_are_independent()
    {
        using var one = Build(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"));
        using var two = Build(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"));
        foreach (var host in new[] { one, two })
        {
            await host.StartAsync();
            var member = host.Services.GetRequiredService<QuorateMember>();
            await member.Serving.WaitAsync(TimeSpan.FromSeconds(10));
            using var client = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value);
            Assert.Equal(0, client.Create("/same", []).Error);
        }
        await one.StopAsync();
        await two.StopAsync();
    }

    [Fact]
    public async Task Invalid_options_keep_the_host_from_starting()
    {
        using var host = Build(o => o.Storage = "tape");
        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.Contains("storage: 'tape'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_section_binds_by_the_names_of_settings_and_of_properties_whatever_their_case()
    {
        var options = OptionsOf(c => c.GetSection("q"), new("q:tickTime", "500"), new("q:jute:maxbuffer", "2048"));
        Assert.Equal((500, 2048), (options.TickTime, options.JuteMaxBuffer));
        options = OptionsOf(
            c => c.GetSection("Quorate"),
            new("Quorate:Id", "3"),
            new("Quorate:DATA", "/x"),
            new("Quorate:FourLetterWords", "ruok"),
            new("Quorate:Members:3", "a:7101")
        );
        Assert.Equal((3, "/x", "ruok", "3=a:7101"), (options.Id, options.Data, options.FourLetterWords, options.Members));
    }

    [Fact]
    public void The_whole_configuration_of_an_application_may_be_given()
    {
        var options = OptionsOf(
            c => c,
            new("Logging:LogLevel:Default", "Information"),
            new("AllowedHosts", "*"),
            new("Quorate:Id", "3"),
            new("Quorate:LogLevel", "debug")
        );
        Assert.Equal(3, options.Id);
        Assert.StartsWith("LogLevel: ignored by an embedded member", Assert.Single(options.Notices).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_key_in_a_section_is_an_error_that_names_the_nearest_one()
    {
        var error = Assert.Throws<QuorateConfigurationException>(() =>
            OptionsOf(c => c.GetSection("Quorate"), new KeyValuePair<string, string?>("Quorate:TickTme", "1"))
        );
        Assert.Equal("there is no setting 'TickTme' (configuration, Quorate); did you mean tickTime?", error.Message);
        Assert.Throws<QuorateConfigurationException>(() => OptionsOf(c => c, new("id", "2"), new("colour", "red")));
        Assert.StartsWith(
            "the application's configuration has no section 'Quorate'",
            Assert.Single(OptionsOf(c => c, new("PATH", "/bin"), new("colour", "red")).Notices).Text,
            StringComparison.Ordinal
        );
    }

    private static QuorateOptions OptionsOf(Func<IConfiguration, IConfiguration> given, params KeyValuePair<string, string?>[] values)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        using var services = new ServiceCollection().AddLogging().AddQuorate(given(configuration)).BuildServiceProvider();
        return services.GetRequiredService<IOptions<QuorateOptions>>().Value;
    }
}
