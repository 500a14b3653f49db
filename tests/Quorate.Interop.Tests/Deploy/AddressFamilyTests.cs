namespace Quorate.Interop.Tests.Deploy;

/// <summary>Runs the chart's pods, and thus the image's defaults, on IPv4-only, IPv6-only and dual-stack networks.</summary>
public sealed class AddressFamilyTests
{
    private const string Fast = "settings.electionTimeoutMs=500,settings.minSessionTimeout=4s";
    private const string Join = "join.enabled=true,secret.secretName=cluster,settings.formingDelayMs=500";
    private const string Tls = "tls.secretName=certificates";

    [NeedsTheory(Needs.Helm | Needs.Namespaces)]
    [InlineData(IPVersions.V6, Join), FullData(IPVersions.V6, Tls)]
    [FullData(IPVersions.V4 | IPVersions.V6, Join), FullData(IPVersions.V4 | IPVersions.V6, Tls)]
    [FullData(IPVersions.V4, Join), FullData(IPVersions.V4, Tls)]
    public void The_pods_serve_at_each_of_their_addresses(IPVersions versions, string values)
    {
        var chart = new Chart("--set", $"{Fast},{values}");
        var pods = chart.Pods;
        using var containers = new Containers(pods, versions);
        Chart.CreateTlsSecret(containers.Volume("certificates"));
        containers.Start(pods);

        containers.Exec(pods[0], "quorate", "status");
        containers.Exec(pods[0], "quorate", "map", "put", "colors", "sky", "blue");
        Assert.Equal("blue", containers.Exec(pods[1], "quorate", "map", "get", "colors", "sky"));
        foreach (string address in containers.AddressesOf(pods[2]))
        {
            var byAddress = pods[2] with { Host = address.Contains(':') ? $"[{address}]" : address };
            Wait.Until(() => containers.StatusCodeOf(chart.ProbeUrl(byAddress, "readinessProbe")) == "200");
            foreach (var port in chart.PodSpec["containers"][0]["ports"].Items())
                containers.Exec(Containers.Outsider, "bash", "-c", $": </dev/tcp/{address}/{port["containerPort"]}");
        }
    }
}
