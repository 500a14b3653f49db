using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quorate.Http.Data;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>Points the application's default client at the embedded member's cluster, unless its connection string has addresses.</summary>
internal sealed class OwnClient(IServiceProvider services) : IPostConfigureOptions<QuorateClientOptions>
{
    public void PostConfigure(string? name, QuorateClientOptions options)
    {
        string given = options.ConnectionString?.Trim() ?? "";
        if (name != QuorateClientServiceCollectionExtensions.DefaultName || given is not ("" or [';', ..]))
            return;
        var member = services.GetRequiredService<QuorateMember>();
        member.StartOnce(); // the start chooses the addresses
        bool isSecure = options.Tls is not null || given.Contains("tls", StringComparison.OrdinalIgnoreCase);
        options.ConnectionString = string.Join(',', AddressesOf(member, isSecure)) + given;
    }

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
                    + $"Set '{(isSecure ? "secureClientPort" : "zookeeper")}' to an address with a port, or set \"ConnectionStrings:quorate\"."
            );
        return InstanceSettings
            .Seeds(options)
            .Select(seed => Address.Parse(seed, out _)!.Value with { Port = address.Port })
            .Prepend(address)
            .Select(static at => at.ToString())
            .Distinct();
    }
}
