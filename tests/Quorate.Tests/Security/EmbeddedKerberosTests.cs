using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Tests.Security;

/// <summary>Members with Kerberos share a process with each other and with an application (access.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class EmbeddedKerberosTests : IDisposable
{
    private readonly KerberosRealms _realms = new();

    public void Dispose() => _realms.Dispose();

    [NeedsFact(Needs.Kerberos)]
    public async Task Each_member_accepts_only_its_own_tickets()
    {
        int[] ports = Ports.Free(2);
        using var first = Build(ports[0], "zookeeper");
        using var second = Build(ports[1], "HTTP");
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await Task.WhenAll(
            first.Services.GetRequiredService<Shell.QuorateMember>().Serving,
            second.Services.GetRequiredService<Shell.QuorateMember>().Serving
        );
        string results = _realms.Shell($"for s in zookeeper HTTP; do $client login {ports[0]} $s; $client login {ports[1]} $s; done");
        Assert.Equal(["sasl:app@HOME", "refused", "refused", "sasl:app@HOME"], results.Split('\n'));
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
    }

    [NeedsFact(Needs.Kerberos)]
    public async Task A_member_does_not_replace_the_configuration_of_its_application()
    {
        using var host = Build(0, "zookeeper", "Quorate:KerberosConfig=" + _realms.PathOf("krb5.conf"));
        var error = await Assert.ThrowsAsync<QuorateConfigurationException>(() => host.StartAsync());
        Assert.Contains("KRB5_CONFIG=", error.Message, StringComparison.Ordinal);
    }

    private IHost Build(int port, string service, params string[] more)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([
            "Quorate:Storage=memory",
            $"Quorate:Data={_realms.PathOf(service)}",
            $"Quorate:ZooKeeper=127.0.0.1:{port}",
            $"Quorate:KerberosKeytab={_realms.PathOf("service.keytab")}",
            $"Quorate:KerberosPrincipal={service}/localhost",
            "Quorate:KerberosRealm=HOME",
            .. more,
        ]);
        builder.AddQuorate();
        return builder.Build();
    }
}
