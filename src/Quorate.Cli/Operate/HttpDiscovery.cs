using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Quorate.Commands;
using Quorate.Http;
using Quorate.Runtime.Frontends;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Operate;

/// <summary>Finds the HTTP addresses of members from their client addresses.</summary>
/// <param name="settings">The headers and TLS options for HTTP requests.</param>
/// <param name="tls">The TLS options for the client port, or null for a plaintext port.</param>
/// <param name="fallbackPort">The HTTP port to assume for an older member, which does not report one; null to fail instead.</param>
internal sealed class HttpDiscovery(HttpTargets settings, SslClientAuthenticationOptions? tls, int? fallbackPort)
{
    private const int MaxResponseBytes = 4096;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Queries all members at once. Throws <see cref="CommandException"/> if none is found.</summary>
    public async Task<HttpTargets> FindAsync(IEnumerable<Address> servers)
    {
        var found = new List<HttpEndpoint>();
        var failures = new List<(string Server, string Reason)>();
        foreach (var (server, search) in servers.Select(server => (server, FindAsync(server))).ToArray())
        {
            try
            {
                found.Add(await search);
            }
            catch (CommandException failure)
            {
                failures.Add(($"{server}", failure.Message));
            }
        }
        return found.Count > 0
            ? settings with
            {
                Addresses = [.. found.Distinct()],
                Failures = failures,
            }
            : throw new CommandException(string.Join("; ", failures.Select(static f => $"{f.Server}: {f.Reason}")), 1);
    }

    private async Task<HttpEndpoint> FindAsync(Address server)
    {
        var (response, remote) = await QueryAsync(server);
        if (response.Split('\n') is not [var directory, var http, var peer, .. var rest, ""])
        {
            return fallbackPort is { } port
                ? new HttpEndpoint(false, server with { Port = port }, "")
                : throw new CommandException(
                    "no HTTP address was reported: the port requires "
                        + $"{(tls is null ? "TLS" : "a trusted client certificate")}, is not a client port, or belongs to an older release "
                        + "(see QUORATE_SECRET, --tls-authority and --http)"
                );
        }
        if (HttpEndpoint.Parse(http, out _) is not { } bound)
            throw new CommandException(
                rest is [var wait, ..]
                    ? $"the member runs, but its application has not opened the HTTP port, because it waits for {wait}"
                    : "the member has no HTTP port, which this command needs (see the setting http)"
            );
        string? firstFailure = null;
        foreach (var candidate in Candidates(bound, server, remote, peer).Distinct())
        {
            if (await CheckAsync(candidate, directory) is not { } failure)
                return candidate;
            firstFailure ??= failure;
        }
        throw new CommandException(
            $"the member serves HTTP at {bound}{(bound.IsLoopback ? ", only for its own machine" : "")}, "
                + $"which cannot be used from here: {firstFailure}"
        );
    }

    /// <summary>Prefers the host that the user gave, because it is known to be reachable, and to match the certificate.</summary>
    private static IEnumerable<HttpEndpoint> Candidates(HttpEndpoint bound, Address server, IPAddress remote, string peer)
    {
        if (bound.Address.Host is "0.0.0.0" or "::" || bound.Address.Host == remote.ToString())
            yield return bound with
            {
                Address = bound.Address with { Host = server.Host },
            };
        if (HttpEndpoint.Parse(HttpEndpoint.Reachable(bound.ToString(), peer), out _) is { Address.Host: not ("0.0.0.0" or "::") } listed)
            yield return listed;
    }

    /// <summary>Returns why an address is unusable, or null. With forwarded ports, it can lead to another member or cluster.</summary>
    private async Task<string?> CheckAsync(HttpEndpoint candidate, string directory)
    {
        try
        {
            var (status, _) = await MemberHttpClient.StatusAsync(settings, candidate);
            return status.Directory == directory ? null : $"{candidate} belongs to another member (see --http)";
        }
        catch (CommandException failure)
        {
            return failure.Message;
        }
    }

    private async Task<(string Response, IPAddress Remote)> QueryAsync(Address server)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var (connected, remote) = await ClientStreams.ConnectAsync(server.Host, server.Port, tls, timeout.Token);
            await using var stream = connected;
            await stream.WriteAsync(HttpAddressPort.Magic.ToArray(), timeout.Token);
            byte[] response = new byte[MaxResponseBytes];
            int length = await stream.ReadAtLeastAsync(response, response.Length, throwOnEndOfStream: false, timeout.Token);
            return (Encoding.UTF8.GetString(response, 0, length), remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote);
        }
        catch (TlsException failure)
        {
            throw new CommandException(
                tls is TlsFileOptions { IsClientKey: true } ? failure.Message : $"{failure.Message} (see --tls-authority)"
            );
        }
        catch (IOException)
        {
            return ("", IPAddress.None); // a port that refuses the query may reset the connection instead of closing it
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            string reason = failure is SocketException ? failure.Message : "the request timed out";
            throw new CommandException($"{reason} (is this the client port of a running member? see --servers)");
        }
    }
}
