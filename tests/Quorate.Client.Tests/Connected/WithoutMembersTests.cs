using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests the errors that callers receive when no member responds.</summary>
public class WithoutMembersTests
{
    /// <summary>Binds a port without listening, so that connections are refused and no other process can take it.</summary>
    private sealed class ClosedPort : IDisposable
    {
        private readonly Socket _bound = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        public ClosedPort() => _bound.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        public string Address => _bound.LocalEndPoint!.ToString()!;

        public void Dispose() => _bound.Dispose();
    }

    [Fact]
    public async Task A_call_without_a_cancellation_token_fails_after_the_timeout_with_advice()
    {
        using var port = new ClosedPort();
        await using var client = QuorateClient.Create($"{port.Address};sessionTimeout=00:00:00.3");
        var unavailable = await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").AcquireAsync());
        Assert.True(unavailable.IsTransient);
        string reason = OperatingSystem.IsWindows() ? "" : "Connection refused. Check"; // Windows has its own wording
        string expected = $"No member answered for 0.3 s; tried {port.Address}. Last error: {port.Address}: {reason}";
        Assert.Contains(expected, unavailable.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.ConnectAsync());
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").TryAcquireAsync(TimeSpan.Zero));
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").GetHolderAsync());
    }

    [Fact]
    public async Task A_call_with_a_cancellation_token_waits_until_it_is_canceled()
    {
        using var port = new ClosedPort();
        await using var client = QuorateClient.Create($"{port.Address};sessionTimeout=00:00:00.1");
        using var cancellation = new CancellationTokenSource();
        var acquiring = client.GetLock("build").AcquireAsync(cancellation.Token);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").AcquireAsync());
        Assert.False(acquiring.IsCompleted);
        await cancellation.CancelAsync();
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);
        Assert.Equal(cancellation.Token, canceled.CancellationToken);
    }

    [Fact]
    public async Task Calls_of_a_disposed_client_throw()
    {
        using var port = new ClosedPort();
        var client = QuorateClient.Create(port.Address);
        var acquiring = client.GetLock("build").AcquireAsync();
        var connecting = client.ConnectAsync();
        var reading = client.GetLock("build").GetHolderAsync();
        await client.DisposeAsync();
        await client.DisposeAsync();
        foreach (var call in new[] { acquiring, connecting, reading })
            await Assert.ThrowsAsync<ObjectDisposedException>(() => call);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetLock("build").AcquireAsync());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.ConnectAsync());
    }

    [Fact]
    public async Task Names_are_validated_before_any_request_is_sent()
    {
        await using var client = QuorateClient.Create("127.0.0.1:1");
        Assert.Throws<ArgumentException>(() => client.GetLock(""));
        var tooLong = Assert.Throws<ArgumentException>(() => client.GetLock(new string('x', 513)));
        Assert.Contains("513 bytes", tooLong.Message, StringComparison.Ordinal);
        Assert.Equal("x", client.GetLock("x").Name);
    }

    [Fact]
    public async Task A_host_finds_its_client_in_the_connection_strings()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection([
            new("ConnectionStrings:quorate", "127.0.0.1:1"),
            new("ConnectionStrings:other", "127.0.0.1:2"),
        ]);
        builder.Services.AddQuorateClient(o => o.ClientName = "billing").AddKeyedQuorateClient("other");
        using var host = builder.Build();
        await host.StartAsync(); // the host starts although no member is running
        Assert.NotSame(host.Services.GetRequiredService<QuorateClient>(), host.Services.GetRequiredKeyedService<QuorateClient>("other"));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_host_without_a_connection_string_does_not_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddQuorateClient();
        using var host = builder.Build();
        var refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.Contains("ConnectionStrings:quorate", refused.Message, StringComparison.Ordinal);
    }
}
