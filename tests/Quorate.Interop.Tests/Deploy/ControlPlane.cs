using System.Text.Json.Nodes;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>Runs the real Kubernetes API server and its etcd on loopback. There are no controllers and no nodes.</summary>
public sealed class ControlPlane : IDisposable
{
    private readonly Authority _authority = new();
    private readonly string _token = Guid.NewGuid().ToString("N");
    private readonly int _port = Ports.Free();
    private readonly List<ChildProcess> _processes = [];

    private string Url => $"https://127.0.0.1:{_port}";

    /// <summary>Starts the servers unless they run. The constructor cannot do so, because it also runs for skipped tests.</summary>
    public void EnsureStarted()
    {
        if (_processes.Count == 0)
            StartApiServer(StartEtcd());
        _processes[^1].WaitUntil(() => Curl("/readyz").Code == 0, "the API server is ready", 3 * Wait.Seconds);
    }

    /// <summary>Runs Helm against this server, whichever cluster the user has configured.</summary>
    public ProcessResult Helm(params string[] arguments)
    {
        string[] server =
        [
            "--kubeconfig=/dev/null",
            $"--kube-apiserver={Url}",
            $"--kube-ca-file={_authority.File}",
            $"--kube-token={_token}",
        ];
        return ChildProcess.Run(["helm", .. server, .. arguments], 3 * Wait.Seconds);
    }

    public JsonNode Get(string path) => JsonNode.Parse(Curl(path).AssertSuccess())!;

    public void Patch(string path, string json) =>
        Curl(path, "-X", "PATCH", "-H", "Content-Type: application/merge-patch+json", "-d", json).AssertSuccess();

    /// <summary>Returns whether the roles of a user allow a GET request.</summary>
    public bool MayGet(string user, string path) => Curl(path, "-H", $"Impersonate-User: {user}").Code == 0;

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.Dispose();
        }
        _authority.Dispose();
    }

    private string StartEtcd()
    {
        string url = $"http://127.0.0.1:{Ports.Free()}";
        string[] urls =
        [
            $"--listen-client-urls={url}",
            $"--advertise-client-urls={url}",
            $"--listen-peer-urls=http://127.0.0.1:{Ports.Free()}",
        ];
        _processes.Add(ChildProcess.Start(["etcd", .. urls]));
        return url;
    }

    private void StartApiServer(string etcd)
    {
        string certificate = _authority.Issue("kubernetes");
        string[] command =
        [
            "kube-apiserver",
            $"--etcd-servers={etcd}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            $"--secure-port={_port}",
            $"--tls-cert-file={certificate}",
            $"--tls-private-key-file={certificate}",
            $"--service-account-key-file={certificate}",
            $"--service-account-signing-key-file={certificate}",
            $"--service-account-issuer={Url}",
            $"--token-auth-file={_authority.Write("tokens", $"{_token},admin,1,system:masters")}",
            "--authorization-mode=RBAC",
            "--service-cluster-ip-range=10.96.0.0/16",
        ];
        _processes.Add(ChildProcess.Start(command));
    }

    private ProcessResult Curl(string path, params string[] options)
    {
        string[] credentials = ["--cacert", _authority.File, "--oauth2-bearer", _token];
        return ChildProcess.Run(["curl", "-sS", "--fail-with-body", "--noproxy", "*", .. credentials, .. options, Url + path]);
    }
}
