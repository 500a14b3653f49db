using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Http.Data;
using Quorate.Shell;
using Quorate.Wire.Tls;

namespace Quorate.Hosting;

/// <summary>Gives the application's default client the embedded member's key, and its cluster unless it has addresses.</summary>
internal sealed class OwnClient(IServiceProvider services) : IPostConfigureOptions<QuorateClientOptions>
{
    public void PostConfigure(string? name, QuorateClientOptions options)
    {
        string given = options.ConnectionString?.Trim() ?? "";
        if (name != QuorateClientServiceCollectionExtensions.DefaultName)
            return;
        services.GetRequiredService<LoneMemberCheck>().ThrowIfRefused(options.Strict);
        var member = services.GetRequiredService<QuorateMember>();
        if (given is "" or [';', ..])
        {
            member.StartOnce(); // the start chooses the addresses
            options.ConnectionString = "localhost" + given; // only in order to read its options
            bool isSecure = ConnectionString.Apply(options).Tls is not (null or TlsFileOptions { IsClientKey: true });
            options.ConnectionString = string.Join(',', AddressesOf(member, isSecure)) + given;
            options.FindServers = () => FindMembers(member, isSecure);
            options.OwnClusterServing = MemberRunner.Of(member).ClusterServing;
            options.IsRetired = cluster => MemberRunner.Of(member).Instance?.Clusters.IsRetired(cluster) == true;
            if (string.IsNullOrEmpty(options.ClusterName))
                options.ClusterName = member.Options.ClusterName;
        }
        SecretKeys.AddTo(options, member.Options);
    }

    /// <summary>A standby knows the members even if DNS fails, or lists only other standbys.</summary>
    private static string[] FindMembers(QuorateMember member, bool isSecure) =>
        MemberRunner.Of(member) is { Candidacy: not null, Instance.Access.Entry.Clients: var ports }
            ? (isSecure ? ports.Secure : ports.Plain).Split(',', StringSplitOptions.RemoveEmptyEntries)
            : [];

    /// <summary>A standby serves no clients, so they also get the addresses of the other instances, which use the same port.</summary>
    private static IEnumerable<string> AddressesOf(QuorateMember member, bool isSecure)
    {
        var options = member.Options;
        string? own =
            options.Join.Length == 0 ? (isSecure ? member.SecureClients : member.ZooKeeper)
            : isSecure ? options.SecureAddress()?.ToString()
            : PortSettings.PlainAddress(options);
        if (Address.Parse(MemberClient.ToConnectAddress(own ?? ""), out _) is not { Port: > 0 } address)
            throw new QuorateConfigurationException(
                $"The embedded member has no fixed {(isSecure ? "TLS" : "plain")} client port for the application's client. "
                    + $"Set '{(isSecure ? "secureClientPort" : "listen")}' to an address with a port, or set \"ConnectionStrings:quorate\"."
            );
        var seeds = Array.ConvertAll(InstanceSettings.Seeds(options), static seed => Address.Parse(seed, out _)!.Value);
        if (Address.Parse(own!, out _)!.Value.IsLoopback && MemberRunner.Of(member).Join is { IsOnLoopback: false })
            throw new QuorateConfigurationException(
                $"The client port {own} is on loopback, so the client of a standby instance could reach no member. Give the client TLS "
                    + "options in order to use 'secureClientPort', or set 'listen' to an address that other instances can reach. "
                    + "The setting 'secret' protects that port."
            );
        return seeds.Select(seed => seed with { Port = address.Port }).Prepend(address).Select(static at => at.ToString()).Distinct();
    }
}
