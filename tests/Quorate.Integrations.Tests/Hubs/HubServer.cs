using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.SignalR;

namespace Quorate.Integrations.Tests.Hubs;

public sealed class NewsHub : Hub
{
    public string Id() => Context.ConnectionId;
}

/// <summary>A real SignalR client that collects the messages named Text.</summary>
internal sealed record Reader(HubConnection Connection, string Id, ChannelReader<string> Texts)
{
    /// <summary>Asserts that the next messages are exactly these.</summary>
    public async Task ExpectAsync(params IEnumerable<string> texts)
    {
        foreach (string text in texts)
            Assert.Equal(text, await Texts.ReadAsync().AsTask().WaitAsync(Wait.Timeout));
    }
}

/// <summary>A web server with one hub, which uses the backplane.</summary>
internal sealed class HubServer(WebApplication app, FakeLogCollector log) : IAsyncDisposable
{
    private readonly List<HubConnection> _connections = [];

    public FakeLogCollector Log => log;

    public IHubClients Clients => app.Services.GetRequiredService<IHubContext<NewsHub>>().Clients;

    public IGroupManager Groups => app.Services.GetRequiredService<IHubContext<NewsHub>>().Groups;

    public string Url => app.Urls.Single() + "/news";

    public static async Task<HubServer> StartAsync(
        QuorateClient client,
        Action<QuorateSignalROptions>? configure = null,
        ILoggerProvider? logging = null
    )
    {
        var log = new FakeLogCollector();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(client).AddSingleton(log.CreateLoggerFactory()).AddSingleton<IUserIdProvider, UserInQuery>();
        if (logging is not null)
            builder.Services.AddSingleton<ILoggerFactory>(new LoggerFactory([logging]));
        builder.Services.AddSignalR().AddMessagePackProtocol().AddQuorate(configure);
        var app = builder.Build();
        app.MapHub<NewsHub>("/news");
        await app.StartAsync();
        return new HubServer(app, log);
    }

    public async Task<Reader> ConnectAsync(bool usesMessagePack = false, string user = "")
    {
        var builder = new HubConnectionBuilder().WithUrl($"{Url}?user={user}", HttpTransportType.WebSockets);
        var connection = (usesMessagePack ? builder.AddMessagePackProtocol() : builder).Build();
        var texts = Channel.CreateUnbounded<string>();
        connection.On<string>("Text", text => texts.Writer.TryWrite(text));
        _connections.Add(connection);
        await connection.StartAsync();
        return new Reader(connection, await connection.InvokeAsync<string>("Id").WaitAsync(Wait.Timeout), texts.Reader);
    }

    public Task StopAsync() => app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
            await connection.DisposeAsync();
        await app.DisposeAsync();
    }

    private sealed class UserInQuery : IUserIdProvider
    {
        public string GetUserId(HubConnectionContext connection) => connection.GetHttpContext()!.Request.Query["user"].ToString();
    }
}
