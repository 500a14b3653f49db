using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quorate.Http;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Http;

/// <summary>
/// The HTTP server of a member. It runs Kestrel without a generic host, so that it starts in parallel with the member and leaves SIGTERM to
/// the command (dotnet.md §1.3).
/// </summary>
internal sealed class HttpServer : IAsyncDisposable
{
    /// <summary>Unread input of one connection. The default of 1 MiB would let all connections together hold 512 MiB.</summary>
    private const int ReadBufferBytes = 64 * 1024;

    /// <summary>Fits the longest name and two of the longest keys (prefix and from), with every byte percent-encoded.</summary>
    private const int RequestLineBytes = 32 * 1024;

    private readonly KestrelServer _server;
    private readonly ServiceProvider _services;

    private HttpServer(KestrelServer server, ServiceProvider services)
    {
        _server = server;
        _services = services;
    }

    /// <summary>HOST:PORT as bound.</summary>
    public string Bound { get; private set; } = "";

    /// <summary>Throws <see cref="IOException"/> when the address is taken.</summary>
    public static async Task<HttpServer> StartAsync(
        HttpEndpoint place, RequestDelegate answer, Certificates? certificates = null, IEventLog? eventLog = null)
    {
        var connections = new HttpConnections(warning => eventLog?.Log(LogEvent.HttpCrowded, 2, warning));
        var address = place.Address;
        var tls = place.Tls ? new HttpTls(certificates!) : null;
        void Configure(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(connections.Track);
            if (tls is not null) listen.Use(tls.Wrap);
        }
        var services = new ServiceCollection().AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance)
            .AddSingleton(typeof(ILogger<>), typeof(NullLogger<>)).BuildServiceProvider();
        var options = new KestrelServerOptions { ApplicationServices = services, AddServerHeader = false };
        options.Limits.MaxRequestBodySize = RequestBody.DroppedBytes; // also of a request that is refused unread
        options.Limits.MaxRequestBufferSize = ReadBufferBytes;
        options.Limits.MaxRequestLineSize = RequestLineBytes;
        if (IPAddress.TryParse(address.Host, out var host)) options.Listen(host, address.Port, Configure);
        else options.ListenLocalhost(address.Port, Configure);
        var transport = new SocketTransportOptions { MaxReadBufferSize = ReadBufferBytes };
        var sockets = new SocketTransportFactory(Options.Create(transport), NullLoggerFactory.Instance);
        var server = new KestrelServer(Options.Create(options), sockets, NullLoggerFactory.Instance);
        var side = new HttpServer(server, services);
        try
        {
            await server.StartAsync(new Application(connections.Admit(answer)), CancellationToken.None).ConfigureAwait(false);
        }
        catch
        {
            await side.DisposeAsync().ConfigureAwait(false);
            throw;
        }
        side.Bound = server.Features.Get<IServerAddressesFeature>()?.Addresses.FirstOrDefault() is { } url
            ? (place with { Address = new Address(address.Host, new Uri(url).Port) }).ToString() : place.ToString();
        return side;
    }

    public async ValueTask DisposeAsync()
    {
        using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _server.StopAsync(soon.Token).ConfigureAwait(false);
        _server.Dispose();
        await _services.DisposeAsync().ConfigureAwait(false);
    }

    private sealed class Application(RequestDelegate answer) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => answer(context);

        public void DisposeContext(HttpContext context, Exception? exception) { }
    }
}
