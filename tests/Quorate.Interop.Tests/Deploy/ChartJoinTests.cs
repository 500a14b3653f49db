namespace Quorate.Interop.Tests.Deploy;

/// <summary>Runs the pods that the Helm chart renders with <c>join.enabled</c>.</summary>
public sealed class ChartJoinTests
{
    private const string Fast = "settings.electionTimeoutMs=500,settings.minSessionTimeout=4s";
    private const string Join = "join.enabled=true,settings.formingDelayMs=500";
    private const string WithSecret = "join.secretName=cluster";
    private const string WithTls = "tls.secretName=certificates";
    private const string Departing = "departing: this member";

    [NeedsTheory(Needs.Helm)]
    [InlineData($"{WithSecret},settings.rollbackWindow=hold", "name: QUORATE_ROLLBACKWINDOW, value: \"hold\"")]
    [InlineData("", "set secret.secretName or tls.secretName")]
    [InlineData($"{WithSecret},secret=null", "QUORATE_CLUSTERSECRET")]
    [InlineData($"{WithSecret},secret.secretName=s", "set secret.openPorts=client")]
    [InlineData($"{WithSecret},secret.previousSecretName=s", "need secret.secretName")]
    [InlineData("secret.secretName=s,secret.openPorts=peer", "open peer port")]
    [InlineData($"{WithSecret},{WithTls}", "either join.secretName or tls.secretName")]
    [InlineData($"{WithSecret},replicas=32", "kind: RoleBinding"), InlineData($"{WithSecret},replicas=33", "at most 32")]
    [InlineData($"{WithSecret},replicas=2", "needs join.voters pods")]
    [InlineData($"{WithSecret},replicas=2,existingCluster=true", "QUORATE_ALLOWFORMING, value: \"false\"")]
    [InlineData($"{WithSecret},join.voters=null,join.leaveSeconds=null", "terminationGracePeriodSeconds: 630")]
    public void Values_are_checked(string values, string expected)
    {
        var (_, output, error) = ChildProcess.Run(["helm", "template", Chart.Folder, "--kube-version=1.34.0", "--set", $"{Join},{values}"]);
        Assert.Contains(expected, output + error, StringComparison.Ordinal);
    }

    [NeedsFact(Needs.Helm | Needs.Namespaces | Needs.Python)]
    public void Changing_the_replicas_is_enough_to_scale()
    {
        var pods = Pods($"{Join},{WithSecret},replicas=4");
        Assert.Equal(pods[0].Environment, Pods($"{Join},{WithSecret}")[0].Environment);
        using var containers = new Containers(pods);
        var api = new ApiServer(containers);
        containers.Start(pods[..3]);
        containers.Exec(pods[0], "quorate", "groups", "create", "orders", "--partitions", "2");
        containers.Exec(pods[0], "quorate", "map", "put", "colors", "sky", "blue", "--group", "orders");
        containers.Start(pods[3]);
        Assert.Contains("cannot read the StatefulSet quorate, so this stop counts as a restart", containers.Terminate(pods[3])[0]);
        containers.Start(pods[3]);

        api.Scale(1);
        Assert.All(containers.Terminate(pods[1..]), static log => Assert.Contains("this member has left the cluster", log));

        Assert.DoesNotContain(Departing, containers.Terminate(pods[0])[0]);
        containers.Start(pods[0]);
        api.Scale(2);
        containers.Start(pods[1]);
        Assert.Equal("blue", containers.Exec(pods[1], "quorate", "map", "get", "colors", "sky", "--group", "orders"));
        api.Scale(0);
        Assert.All(containers.Terminate(pods[..2]), static log => Assert.DoesNotContain(Departing, log));
    }

    /// <summary>Pods that keep their credential are replaced in turn. A new cluster secret needs all to be replaced at once.</summary>
    [NeedsTheory(Needs.Helm | Needs.Namespaces), InlineData(WithTls, WithTls, 1), FullData("", WithSecret, 3)]
    [FullData("secret.secretName=shared", "secret.secretName=shared", 1)]
    public void A_release_with_listed_members_is_converted(string before, string after, int podsAtOnce)
    {
        var (listed, joining) = (Pods(before), Pods($"{Join},{after},existingCluster=true,replicas=4"));
        using var containers = new Containers(joining);
        Chart.CreateTlsSecret(containers.Volume("certificates"));
        containers.Start(listed);
        containers.Exec(listed[0], "quorate", "map", "put", "colors", "sky", "blue");

        foreach (var replaced in joining[..3].Reverse().Chunk(podsAtOnce))
            containers.Start(replaced);
        containers.Start(joining[3]);

        Assert.Equal("blue", containers.Exec(joining[3], "quorate", "map", "get", "colors", "sky"));
    }

    private static Container[] Pods(string values) => new Chart("--set", $"{Fast},{values}".TrimEnd(',')).Pods;
}
