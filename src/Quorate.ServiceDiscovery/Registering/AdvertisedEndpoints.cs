using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.ServiceDiscovery;

/// <summary>Determines the URLs that an instance registers, from its Address option and the addresses that its server has bound.</summary>
internal sealed class AdvertisedEndpoints
{
    private readonly QuorateClient _client;
    private readonly IServer? _server;
    private readonly IConfiguration _kestrel;
    private readonly DiscoveryLog _log;
    private readonly string? _host;
    private readonly EndpointRecord[] _given = [];

    public AdvertisedEndpoints(string service, QuorateServiceRegistrationOptions options, IServiceProvider services)
    {
        _client = options.ClientIn(services);
        _log = new(services);
        _server = services.GetService<IServer>();
        _kestrel = services.GetRequiredService<IConfiguration>().GetSection("Kestrel:Endpoints");
        string[] parts = (options.Address ?? "").Split([';', ','], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (parts is [var host] && IsHost(host))
            _host = host;
        else
            _given = Array.ConvertAll(parts, part => Parse(service, part));
        if (_server is null && _given.Length == 0)
            throw new QuorateConfigurationException(
                $"The service {service} has no web server. Set ServiceRegistration:Address to its URL."
            );
    }

    public bool IsEmpty => _given.Length == 0 && Bound.Count == 0;

    /// <summary>Gets whether the addresses are the server's own. A URL, a name or a virtual IP may lead to several instances.</summary>
    public bool AreExclusive => _given.Length == 0 && (_host is null || MachineAddress.IsLocal(_host));

    private ICollection<string> Bound => _server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    public async Task<EndpointRecord[]> FindAsync(CancellationToken cancellationToken)
    {
        if (_given.Length > 0)
            return _given;
        var found = new List<EndpointRecord>();
        foreach (var bound in Bound.Select(BindingAddress.Parse).Where(static one => !one.IsUnixPipe && !one.IsNamedPipe))
        {
            if (_host is not null && IsLoopback(bound.Host) && !IsLoopback(_host))
                _log.Warn($"Callers may not reach {_host}:{bound.Port}, because the server listens on {bound}. Listen on 0.0.0.0 instead.");
            string host = _host ?? bound.Host;
            if (IsWildcard(host))
                host = await MachineAddress.FindAsync(_client, isIPv4Only: host == "0.0.0.0", cancellationToken).ConfigureAwait(false);
            found.Add(new(NameOf(bound).ToLowerInvariant(), new UriBuilder(bound.Scheme, host, bound.Port).Uri));
        }
        return found.Count > 0
            ? [.. found.OrderBy(static one => one.Url.IsLoopback).DistinctBy(static one => one.Name)]
            : throw new QuorateConfigurationException("The server listens on no TCP port. Set ServiceRegistration:Address to its URL.");
    }

    /// <summary>Refuses a port number, which the framework would read as an IPv4 address.</summary>
    private static bool IsHost(string text) =>
        Uri.CheckHostName(text) != UriHostNameType.Unknown && !IsWildcard(text) && !text.All(char.IsAsciiDigit);

    private static bool IsWildcard(string host) =>
        host is "*" or "+" || (IPAddress.TryParse(host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)));

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));

    private static EndpointRecord Parse(string service, string text)
    {
        string[] parts = text.Split('=', 2, StringSplitOptions.TrimEntries);
        return
            Uri.TryCreate(parts[^1], UriKind.Absolute, out var url)
            && url is { Port: > 0, PathAndQuery: "/", UserInfo: "" }
            && !IsWildcard(url.Host)
            && (parts.Length == 1 || ServiceName.IsValid(parts[0]))
            ? new(parts.Length == 1 ? url.Scheme : parts[0].ToLowerInvariant(), url)
            : throw new QuorateConfigurationException(
                $"\"{text}\" cannot be the Address of the service {service}. Use a host that callers can reach, such as 10.0.0.7, "
                    + "or a URL without a path, such as http://10.0.0.7:8080."
            );
    }

    private string NameOf(BindingAddress bound) =>
        _kestrel.GetChildren().FirstOrDefault(one => one["Url"] is { } url && BindingAddress.Parse(url).Port == bound.Port)?.Key
        ?? bound.Scheme;
}
