using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Quorate.Client.Tests.Connected;

/// <summary>What callers hear when there is nobody to answer.</summary>
public class WithoutMembersTests
{
    /// <summary>A port on which nobody listens: it is bound, so nobody else gets it.</summary>
    private sealed class NobodyThere : IDisposable
    {
        private readonly Socket _bound = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        public NobodyThere() => _bound.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        public string Address => _bound.LocalEndPoint!.ToString()!;

        public void Dispose() => _bound.Dispose();
    }

    [Fact]
    public async Task A_call_that_cannot_be_cancelled_ends_after_the_time_out_and_says_what_to_do()
    {
        using var nobody = new NobodyThere();
        await using var client = QuorateClient.Create($"{nobody.Address};sessionTimeout=00:00:00.3");
        var unavailable = await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").AcquireAsync());
        Assert.True(unavailable.IsTransient);
        string said = $"No member answered for 0.3 s; tried {nobody.Address}. Last error: {nobody.Address}: Connection refused. Check";
        Assert.Contains(said, unavailable.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.ConnectAsync());
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").TryAcquireAsync(TimeSpan.Zero));
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").GetHolderAsync());
    }

    [Fact]
    public async Task A_call_that_can_be_cancelled_waits_until_it_is()
    {
        using var nobody = new NobodyThere();
        await using var client = QuorateClient.Create($"{nobody.Address};sessionTimeout=00:00:00.1");
        using var mine = new CancellationTokenSource();
        var acquiring = client.GetLock("build").AcquireAsync(mine.Token);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.GetLock("build").AcquireAsync());
        Assert.False(acquiring.IsCompleted);
        await mine.CancelAsync();
        var cancelled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);
        Assert.Equal(mine.Token, cancelled.CancellationToken);
    }

    [Fact]
    public async Task A_disposed_client_says_so()
    {
        using var nobody = new NobodyThere();
        var client = QuorateClient.Create(nobody.Address);
        var waits = client.GetLock("build").AcquireAsync();
        var connects = client.ConnectAsync();
        var asks = client.GetLock("build").GetHolderAsync();
        await client.DisposeAsync();
        await client.DisposeAsync();
        foreach (var call in new[] { waits, connects, asks })
            await Assert.ThrowsAsync<ObjectDisposedException>(() => call);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetLock("build").AcquireAsync());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.ConnectAsync());
    }

    [Fact]
    public async Task Names_are_checked_before_anybody_is_asked()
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
        await host.StartAsync(); // nobody is there, and the host starts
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
