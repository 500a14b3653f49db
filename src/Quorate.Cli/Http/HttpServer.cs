using System.Net;
using Microsoft.AspNetCore.Connections;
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
using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Http;

/// <summary>
/// The HTTP server of a member. It runs Kestrel without a generic host, so that it starts in parallel with the member and leaves SIGTERM to
/// the command (dotnet.md §1.3).
/// </summary>
internal sealed class HttpServer(KestrelServer server, ServiceProvider services) : IAsyncDisposable
{
    /// <summary>Unread input of one connection. The default of 1 MiB would let all connections together hold 512 MiB.</summary>
    private const int ReadBufferBytes = 64 * 1024;

    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Gets the HOST:PORT that the server is bound to.</summary>
    public string Bound { get; private set; } = "";

    /// <summary>Starts the server. Throws <see cref="IOException"/> if the address is in use.</summary>
    public static async Task<HttpServer> StartAsync(
        HttpEndpoint place,
        RequestDelegate answer,
        Certificates? certificates = null,
        IEventLog? eventLog = null,
        Func<PathString, bool>? isProbe = null
    )
    {
        var connections = new HttpConnections(warning => eventLog?.Log(LogEvent.HttpCrowded, Severity.Warning, warning), isProbe);
        var address = place.Address;
        var tls = place.Tls ? new HttpTls(certificates!) : null;
        void Configure(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(connections.Track);
            if (tls is not null)
                listen.Use(tls.Wrap);
        }
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance)
            .AddSingleton(typeof(ILogger<>), typeof(NullLogger<>))
            .BuildServiceProvider();
        var options = new KestrelServerOptions { ApplicationServices = services, AddServerHeader = false };
        options.Limits.MaxRequestBodySize = RequestBody.DroppedBytes; // also limits a request that is rejected unread
        options.Limits.MaxRequestBufferSize = ReadBufferBytes;
        options.Limits.MaxRequestLineSize = RequestLineLimit.Bytes;
        if (IPAddress.TryParse(address.Host, out var host))
            options.Listen(ListenSockets.Supported(host), address.Port, Configure);
        else
            options.ListenLocalhost(address.Port, Configure);
        var transport = new SocketTransportOptions { MaxReadBufferSize = ReadBufferBytes };
        IConnectionListenerFactory sockets = Acceptor.TrustsFramework
            ? new SocketTransportFactory(Options.Create(transport), NullLoggerFactory.Instance)
            : new GuardedSocketTransport(transport);
        var server = new KestrelServer(Options.Create(options), sockets, NullLoggerFactory.Instance);
        var http = new HttpServer(server, services);
        try
        {
            await server
                .StartAsync(new Application(connections.Admit(answer), http._stopping.Token), CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch
        {
            await http.DisposeAsync().ConfigureAwait(false);
            throw;
        }
        http.Bound = server.Features.Get<IServerAddressesFeature>()?.Addresses.FirstOrDefault() is { } url
            ? (place with { Address = new Address(address.Host, new Uri(url).Port) }).ToString()
            : place.ToString();
        return http;
    }

    /// <summary>Stops the server. Responses get a second to finish, and requests that have not fully arrived are aborted.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await server.StopAsync(soon.Token).ConfigureAwait(false);
        server.Dispose();
        _stopping.Dispose();
        await services.DisposeAsync().ConfigureAwait(false);
    }

    private sealed class Application(RequestDelegate answer, CancellationToken stopping) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public async Task ProcessRequestAsync(HttpContext context)
        {
            using var stop = stopping.UnsafeRegister(static request => AbortUpload((HttpContext)request!), context);
            await answer(context).ConfigureAwait(false);
        }

        public void DisposeContext(HttpContext context, Exception? exception) { }

        /// <summary>Kestrel reports trailers as available once the whole body has been read, even if there are none.</summary>
        private static void AbortUpload(HttpContext context)
        {
            if (
                context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true }
                && !context.Request.CheckTrailersAvailable()
            )
                context.Abort();
        }
    }
}
