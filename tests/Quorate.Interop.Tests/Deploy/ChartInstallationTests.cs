namespace Quorate.Interop.Tests.Deploy;

/// <summary>Installs and upgrades the Helm chart on a real Kubernetes API server, which validates every object.</summary>
[Trait("Tier", "Full")]
public sealed class ChartInstallationTests : IClassFixture<ControlPlane>
{
    private const string Join = "join.enabled=true,join.secretName=cluster";

    private readonly ControlPlane _kubernetes;

    public ChartInstallationTests(ControlPlane kubernetes)
    {
        _kubernetes = kubernetes;
        kubernetes.EnsureStarted();
    }

    [NeedsTheory(Needs.Kubernetes)]
    [InlineData("defaults", "prod", "replicas=3")]
    [InlineData("secure", "prod", "join.enabled=true,tls.secretName=certificates,users.secretName=accounts")]
    [InlineData("rotating", "prod", "secret.secretName=new,secret.previousSecretName=old,secret.openPorts=client")]
    [InlineData("idle", "prod", "replicas=1,maintenance=true,antiAffinity=preferred,networkPolicy.enabled=false")]
    [InlineData("numbers", "prod", "image.tag=7,nodeSelector.rack=7,podAnnotations.a=true,settings.tickTime=200")]
    [InlineData("quorate", "1234", Join), InlineData("true", "no", Join), InlineData("null", "null", Join)]
    [InlineData("shop.v2", "prod", Join), InlineData("1234", "prod", Join), InlineData("2.quorate", "prod", Join)]
    [InlineData("the-longest-name-that-helm-accepts-for-any-release--x", "prod", Join)]
    public void The_objects_are_valid(string release, string space, string values) => Deploy(release, space, values);

    [NeedsFact(Needs.Kubernetes)]
    public void The_pods_may_read_only_their_own_stateful_set()
    {
        const string account = "system:serviceaccount:roles:quorate";
        Deploy("quorate", "roles", Join);
        Deploy("quorate-other", "roles", Join);

        Wait.Until(() => _kubernetes.MayGet(account, StatefulSetIn("roles")));
        Assert.False(_kubernetes.MayGet(account, StatefulSetIn("roles") + "-other"));
        Assert.False(_kubernetes.MayGet(account, "/api/v1/namespaces/roles/secrets"));
    }

    [NeedsTheory(Needs.Kubernetes), InlineData(5), InlineData(2), InlineData(0)]
    public void An_upgrade_keeps_the_result_of_kubectl_scale(int scaled)
    {
        string space = $"scaled-{scaled}";
        Deploy("quorate", space, Join);
        Assert.Equal(4, ReplicasAfterUpgrade(space, "replicas=4"));
        Assert.Equal(3, ReplicasAfterUpgrade(space, "replicas=3"));

        Scale(space, scaled);

        Assert.Contains($"keeps its {scaled} pods", Deploy("quorate", space, "image.tag=next"), StringComparison.Ordinal);
        Assert.Equal(scaled, ReplicasAfterUpgrade(space, "image.tag=last"));
    }

    [NeedsFact(Needs.Kubernetes)]
    public void An_upgrade_removes_no_pod_if_the_former_chart_did_not_record_its_replicas()
    {
        Deploy("quorate", "former", Join);
        _kubernetes.Patch(StatefulSetIn("former"), """{ "metadata": { "annotations": { "quorate/replicas": null } } }""");
        Scale("former", 5);

        Assert.Equal(5, ReplicasAfterUpgrade("former", "image.tag=next"));
    }

    private static string StatefulSetIn(string space) => $"/apis/apps/v1/namespaces/{space}/statefulsets/quorate";

    private void Scale(string space, int replicas) =>
        _kubernetes.Patch(StatefulSetIn(space) + "/scale?fieldManager=kubectl", $$"""{ "spec": { "replicas": {{replicas}} } }""");

    private int ReplicasAfterUpgrade(string space, string values)
    {
        Deploy("quorate", space, values);
        return (int)_kubernetes.Get(StatefulSetIn(space))["spec"]!["replicas"]!;
    }

    private string Deploy(string release, string space, string values) =>
        _kubernetes
            .Helm("upgrade", release, Chart.Folder, "--install", "--create-namespace", "--reuse-values", "-n", space, "--set", values)
            .AssertSuccess();
}
