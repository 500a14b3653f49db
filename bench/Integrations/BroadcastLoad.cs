using System.Diagnostics;
using System.Net.WebSockets;
using Microsoft.AspNetCore.SignalR;

namespace Integrations;

public sealed class NewsHub : Hub;

/// <summary>
/// Runs two SignalR servers with WebSocket clients that only count their messages. The first server broadcasts from several tasks, and
/// stays at most <see cref="Window"/> messages ahead of the slowest client.
/// </summary>
internal sealed class BroadcastLoad : IAsyncDisposable
{
    private const int Senders = 64;
    private const int Window = 5_000;

    private static readonly string s_text = new string('x', 99) + "!";

    private readonly List<WebApplication> _servers = [];
    private readonly List<Client> _clients = [];
    private long _sent;

    private IClientProxy All => _servers[0].Services.GetRequiredService<IHubContext<NewsHub>>().Clients.All;

    private long Delivered => _clients.Min(static client => client.Received);

    public static async Task<BroadcastLoad> StartAsync(int clientsPerServer, Action<ISignalRServerBuilder> addBackplane)
    {
        var load = new BroadcastLoad();
        for (int server = 0; server < 2; server++)
        {
            var builder = WebApplication.CreateEmptyBuilder(new());
            builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
            addBackplane(builder.Services.AddSignalR(static o => o.ClientTimeoutInterval = TimeSpan.FromDays(1)));
            var app = builder.Build();
            app.MapHub<NewsHub>("/news");
            await app.StartAsync();
            load._servers.Add(app);
            for (int i = 0; i < clientsPerServer; i++)
                load._clients.Add(await Client.ConnectAsync(new Uri("ws" + app.Urls.Single()["http".Length..] + "/news")));
        }
        await load.ProbeAsync();
        return load;
    }

    /// <summary>Broadcasts until every client has received a probe, because a server subscribes after its first handshake.</summary>
    private async Task ProbeAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        for (; !_clients.TrueForAll(static client => client.IsProbed); await Task.Delay(50, timeout.Token))
            await All.SendAsync("Probe", "?", timeout.Token);
    }

    /// <summary>Returns the broadcasts per second that reached every client.</summary>
    /// <exception cref="InvalidOperationException">A message was lost or repeated.</exception>
    public async Task<double> RunAsync(TimeSpan duration)
    {
        var all = All;
        long before = _sent;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, Senders)
                .Select(async _ =>
                {
                    while (clock.Elapsed < duration)
                    {
                        if (Interlocked.Read(ref _sent) - Delivered >= Window)
                        {
                            await Task.Delay(5);
                            continue;
                        }
                        Interlocked.Increment(ref _sent);
                        await all.SendAsync("News", s_text);
                    }
                })
        );
        while (Delivered < _sent && clock.Elapsed < duration + TimeSpan.FromSeconds(30))
            await Task.Delay(1);
        return _clients.TrueForAll(client => client.Received == _sent)
            ? (_sent - before) / clock.Elapsed.TotalSeconds
            : throw new InvalidOperationException($"A client received {Delivered} of {_sent} messages.");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.CloseAsync();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private sealed class Client(ClientWebSocket socket)
    {
        private Task _reading = Task.CompletedTask;
        private long _received;
        private volatile bool _isProbed;

        public bool IsProbed => _isProbed;

        public long Received => Interlocked.Read(ref _received);

        public static async Task<Client> ConnectAsync(Uri url)
        {
            var socket = new ClientWebSocket();
            await socket.ConnectAsync(url, default);
            await socket.SendAsync("{\"protocol\":\"json\",\"version\":1}\u001e"u8.ToArray(), WebSocketMessageType.Text, true, default);
            var client = new Client(socket);
            client._reading = client.ReadAsync();
            return client;
        }

        public async Task CloseAsync()
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default);
            await _reading;
            socket.Dispose();
        }

        private async Task ReadAsync()
        {
            byte[] buffer = new byte[64 * 1024];
            while (await socket.ReceiveAsync(buffer.AsMemory(), default) is { MessageType: not WebSocketMessageType.Close } read)
            {
                _isProbed = _isProbed || buffer.AsSpan(0, read.Count).Contains((byte)'?');
                Interlocked.Add(ref _received, buffer.AsSpan(0, read.Count).Count((byte)'!'));
            }
        }
    }
}
