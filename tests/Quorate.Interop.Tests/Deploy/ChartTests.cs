namespace Quorate.Interop.Tests.Deploy;

/// <summary>Checks the Helm chart with Helm, and starts real members with the commands, environments and mounts that it renders.</summary>
public sealed class ChartTests
{
    private const string StableLeader = "settings.electionTimeoutMs=500,settings.minSessionTimeout=4s";
    private const string Secure = "tls.secretName=certificates,users.secretName=accounts";
    private static readonly string[] s_probes = ["startupProbe", "livenessProbe", "readinessProbe"];

    [NeedsTheory(Needs.Helm)]
    [InlineData("replicas=3", true)]
    [InlineData(Secure, true)]
    [InlineData("replicas=1,maintenance=true,antiAffinity=preferred,networkPolicy.enabled=false", true)]
    [InlineData("tls.secretname=mistyped", false)]
    [InlineData("replicas=0", false)]
    public void Helm_lint_accepts_only_valid_values(string values, bool isValid)
    {
        var (code, output, error) = Run("helm", "lint", "--strict", Chart.Folder, "--set", values);
        Assert.True(code == 0 == isValid, output + error);
    }

    [NeedsTheory(Needs.Helm)]
    [InlineData("--set-json=image.tag=20261229", true, "quorate:20261229\"")]
    [InlineData("--set-json=image.tag=0", true, "quorate:0\"")]
    [InlineData("--set=image.tag=20261229235959123", true, "quorate:20261229235959123\"")]
    [InlineData("--set-json=image.tag=20261229235959123", false, "in quotes")]
    [InlineData("--set-json=image.tag=1234e56", false, "in quotes")]
    [InlineData(@"--set=podAnnotations.prometheus\.io/scrape=false", true, "prometheus.io/scrape: \"false\"")]
    [InlineData("--set-json=nodeSelector.rack=20261229", true, "\"rack\":\"20261229\"")]
    [InlineData("--set=replicas=3", true, "minReadySeconds: 35")]
    [InlineData("--name-template=shop.v2", true, "serviceName: shop-v2-quorate-members")]
    [InlineData("--name-template=1shop", true, "serviceName: q-1shop-quorate-members")]
    [InlineData("--namespace=1234 --set=join.enabled=true,join.secretName=s", true, "namespace: \"1234\"")]
    [InlineData("--set=replicas=9", true, "replicas: 9")]
    [InlineData("--set=replicas=10", false, "at most 9")]
    [InlineData("--set=replicas=10 --is-upgrade", true, "replicas: 10")]
    [InlineData("--set=replicas=10,existingCluster=true", true, "replicas: 10")]
    public void Values_are_rendered_exactly_or_refused(string options, bool isValid, string expected)
    {
        var (code, output, error) = Run(["helm", "template", Chart.Folder, .. options.Split(' ')]);
        Assert.True(code == 0 == isValid, error);
        Assert.Contains(expected, output + error, StringComparison.Ordinal);
    }

    [NeedsTheory(Needs.Helm)]
    [InlineData("1.28.0", "sleep 35", "65"), InlineData("1.33.4-eks-1", "sleep 35", "65"), InlineData("1.34.0-gke.1", "", "30")]
    public void A_pod_delays_its_stop_where_the_controller_ignores_minReadySeconds(string version, string hook, string graceSeconds)
    {
        var pod = new Chart("--kube-version", version).PodSpec;
        bool hasHook = pod["containers"][0].Fields().TryGetValue("lifecycle", out var lifecycle);
        Assert.Equal(hook, hasHook ? string.Join(' ', lifecycle!["preStop"]["exec"]["command"].Strings()) : "");
        Assert.Equal(graceSeconds, pod["terminationGracePeriodSeconds"].ToString());
    }

    [NeedsFact(Needs.Helm)]
    public void The_network_policy_opens_no_port_to_every_source()
    {
        var policy = Yaml.PrintedBy("helm", "template", Chart.Folder, "--show-only", "templates/network-policy.yaml").Single();
        Assert.All(policy["spec"]["ingress"].Items(), static rule => Assert.NotEmpty(rule["from"].Items()));
    }

    [NeedsFact(Needs.Helm)]
    public void The_chart_has_the_version_and_the_user_of_the_image()
    {
        var pod = new Chart().PodSpec;
        string image = pod["containers"][0]["image"].ToString();
        Assert.StartsWith(image.Replace(':', ' '), Run(TestedCommand.Path, "--version").Output, StringComparison.Ordinal);
        Assert.Equal(Containers.User, $"{pod["securityContext"]["runAsUser"]}:{pod["securityContext"]["runAsGroup"]}");
    }

    [NeedsFact(Needs.Helm | Needs.Namespaces)]
    public void The_default_chart_serves_and_grows_by_a_member()
    {
        var chart = new Chart("--set", StableLeader);
        Container[] pods = chart.Pods,
            grown = new Chart("--set", "replicas=4," + StableLeader, "--set-json", "settings.memoryBudget=400000000").Pods;
        using var containers = new Containers(grown);
        containers.Start(pods);
        containers.Exec(Containers.Outsider, "quorate", "map", "put", "colors", "sky", "blue", "--servers", pods[0].Host);
        Assert.All(s_probes, probe => Assert.Equal("200", containers.StatusCodeOf(chart.ProbeUrl(pods[1], probe))));
        Assert.Equal("403", containers.StatusCodeOf($"http://{pods[1].Host}:8080/api/maps/colors/sky"));

        containers.Exec(pods[0], "quorate", "members", "add", "4", grown[3].Host + ":7101");
        foreach (var pod in grown.Reverse())
            containers.Start(pod);
        Assert.Contains(grown, pod => containers.TryExec(pod, "quorate", "members", "promote", "4").Code == 0);
        Assert.Equal("blue", containers.Exec(grown[3], "quorate", "map", "get", "colors", "sky"));
    }

    [NeedsFact(Needs.Helm | Needs.Namespaces)]
    public void Certificates_and_users_come_from_secrets()
    {
        var chart = new Chart("--set", $"{Secure},{StableLeader}");
        var pods = chart.Pods;
        using var containers = new Containers(pods);
        Chart.CreateTlsSecret(containers.Volume("certificates"));
        containers.Exec(pods[0], "quorate", "user", "add", "quorate", "--file=/run/quorate/users/users", "--certificate", "--write", "a");
        containers.Start(pods);

        Assert.All(s_probes, probe => Assert.Equal("200", containers.StatusCodeOf(chart.ProbeUrl(pods[1], probe))));
        containers.Exec(pods[2], "quorate", "status");
        containers.Exec(pods[2], "quorate", "map", "put", "a", "key", "value");
        Assert.Contains("permission", containers.TryExec(pods[2], "quorate", "map", "put", "b", "k", "v").Text, StringComparison.Ordinal);
        Assert.Contains("Connection refused", StatusFromOutside(2181), StringComparison.Ordinal);
        Assert.Contains("requires TLS", StatusFromOutside(2281), StringComparison.Ordinal);

        string StatusFromOutside(int port) =>
            containers.TryExec(Containers.Outsider, "quorate", "status", "--servers", $"{pods[0].Host}:{port}").Text;
    }

    [NeedsFact(Needs.Helm | Needs.Namespaces)]
    public void A_backup_is_restored_in_maintenance_mode()
    {
        var pods = new Chart("--set", "settings.tickTime=200," + StableLeader).Pods;
        var idle = new Chart("--set", "maintenance=true").Pods;
        using var containers = new Containers(pods);
        containers.Start(pods);
        containers.Exec(pods[1], "quorate", "map", "put", "colors", "sky", "blue");
        containers.Exec(pods[0], "sh", "-c", "quorate backup - >/var/lib/quorate/saved");
        foreach (var pod in pods)
            containers.Stop(pod);
        foreach (var pod in idle)
            containers.Exec(pod, "rm", "-r", "/var/lib/quorate/data");

        containers.Exec(idle[0], "sh", "-c", "quorate restore - --data /var/lib/quorate/data </var/lib/quorate/saved");
        containers.Start(pods);
        Assert.Equal("blue", containers.Exec(pods[2], "quorate", "map", "get", "colors", "sky"));
    }

    private static ProcessResult Run(params string[] command) => ChildProcess.Run(command);
}
