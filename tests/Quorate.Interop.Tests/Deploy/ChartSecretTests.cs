namespace Quorate.Interop.Tests.Deploy;

/// <summary>Runs the pods that the Helm chart renders with <c>secret.secretName</c>.</summary>
public sealed class ChartSecretTests
{
    private const string Fast = "settings.electionTimeoutMs=500,settings.minSessionTimeout=4s";
    private const string Join = "join.enabled=true,settings.formingDelayMs=500";
    private const string Secret = "secret.secretName=current";

    [NeedsFact(Needs.Helm | Needs.Namespaces)]
    public void Only_clients_with_the_key_reach_the_data()
    {
        var pods = Pods($"{Secret},replicas=1");
        using var containers = new Containers(pods);
        containers.Start(pods);
        containers.Exec(pods[0], "quorate", "map", "put", "colors", "sky", "blue");

        AssertProtected(containers, pods[0]);
    }

    [NeedsTheory(Needs.Helm | Needs.Namespaces), Trait("Tier", "Full")]
    [InlineData("replicas=3", @"secret.openPorts=client\,peer", "replicas=3")]
    [InlineData($"{Join},join.secretName=former", "secret.openPorts=client", Join)]
    [InlineData($"{Join},secret.secretName=former", "secret.previousSecretName=former", Join)]
    public void Two_rolling_updates_change_the_secret(string before, string meanwhile, string after)
    {
        var (first, last) = (Pods(before), Pods($"{after},{Secret}"));
        using var containers = new Containers(first);
        containers.Start(first);
        containers.Exec(first[0], "quorate", "map", "put", "colors", "sky", "blue");

        foreach (var pod in Pods($"{before},{Secret},{meanwhile}").Concat(last))
            containers.Start(pod);

        AssertProtected(containers, last[0]);
    }

    private static void AssertProtected(Containers containers, Container pod)
    {
        string key = containers.Exec(pod, "quorate", "client-key");
        string[] get = ["quorate", "map", "get", "colors", "sky", "--servers"];
        Assert.Equal("blue", containers.Exec(Containers.Outsider, [.. get, $"{pod.Host};clientKey={key}"]));
        Assert.Contains("clientKey", containers.TryExec(Containers.Outsider, [.. get, pod.Host]).Text, StringComparison.Ordinal);
        Assert.Equal("403", containers.StatusCodeOf($"http://{pod.Host}:8080/api/maps/colors/sky"));
    }

    private static Container[] Pods(string values) => new Chart("--set", $"{Fast},{values}").Pods;
}
