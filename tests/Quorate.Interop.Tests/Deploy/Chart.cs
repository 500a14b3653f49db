using System.Globalization;
using YamlDotNet.RepresentationModel;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Renders the Helm chart, and derives the pods from its StatefulSet as Kubernetes does.</summary>
internal sealed class Chart(params string[] options)
{
    public static readonly string Folder = Path.Combine(Checkout.Root, "deploy", "helm", "quorate");

    private readonly YamlNode _set = Yaml.PrintedBy(["helm", "template", "quorate", Folder, "--namespace", "prod", .. options])
        .Single(static document => document["kind"].ToString() == "StatefulSet");

    public YamlNode PodSpec => _set["spec"]["template"]["spec"];

    public Container[] Pods =>
        [.. Enumerable.Range(Number(_set["spec"]["ordinals"]["start"]), Number(_set["spec"]["replicas"])).Select(Pod)];

    private YamlNode ContainerSpec => PodSpec["containers"][0];

    /// <summary>Writes the files of a Secret with a certificate that is valid for all pods.</summary>
    public static void CreateTlsSecret(string volume)
    {
        using var authority = new Authority();
        string certificate = authority.Issue("quorate", "*.quorate-members.prod.svc.cluster.local");
        foreach (var (key, file) in new[] { ("tls.crt", certificate), ("tls.key", certificate), ("ca.crt", authority.File) })
            File.Copy(file, Path.Combine(volume, key));
    }

    public string ProbeUrl(Container pod, string probe)
    {
        var get = ContainerSpec[probe]["httpGet"];
        return $"{get["scheme"]}://{pod.Host}:{ContainerSpec["ports"].Named(get["port"])!["containerPort"]}{get["path"]}";
    }

    private static int Number(YamlNode node) => int.Parse(node.ToString(), CultureInfo.InvariantCulture);

    private Container Pod(int index)
    {
        var fields = new Dictionary<YamlNode, string>
        {
            ["metadata.labels['apps.kubernetes.io/pod-index']"] = $"{index}",
            ["metadata.name"] = $"{_set["metadata"]["name"]}-{index}",
        };
        var environment = new Dictionary<string, string>();
        foreach (var variable in ContainerSpec["env"].Items())
        {
            environment[variable["name"].ToString()] =
                variable.Fields().TryGetValue("value", out var value)
                    ? environment.Aggregate($"{value}", static (text, v) => text.Replace($"$({v.Key})", v.Value, StringComparison.Ordinal))
                : variable["valueFrom"].Fields().TryGetValue("fieldRef", out var field) ? fields[field["fieldPath"]]
                : $"the content of the Secret {variable["valueFrom"]["secretKeyRef"]["name"]}";
        }
        var mounts = new List<(string, string)>();
        foreach (var mount in ContainerSpec["volumeMounts"].Items().Where(static mount => mount["mountPath"].ToString() != "/tmp"))
        {
            var secret = PodSpec["volumes"].Named(mount["name"])?["secret"]["secretName"];
            mounts.Add((secret?.ToString() ?? $"{mount["name"]}-{index}", mount["mountPath"].ToString()));
        }
        if (PodSpec["automountServiceAccountToken"].ToString() == "true")
        {
            mounts.Add(ApiServer.Account);
            (environment["KUBERNETES_SERVICE_HOST"], environment["KUBERNETES_SERVICE_PORT"]) = (Containers.Outsider.Host, ApiServer.Port);
        }
        string service = $"{_set["spec"]["serviceName"]}.prod.svc.cluster.local";
        return new Container(
            $"{fields["metadata.name"]}.{service}",
            [.. environment.Select(static v => $"{v.Key}={v.Value}")],
            ContainerSpec.Fields().TryGetValue("args", out var arguments) ? arguments.Strings() : [],
            [.. mounts]
        )
        {
            Service = service,
        };
    }
}
