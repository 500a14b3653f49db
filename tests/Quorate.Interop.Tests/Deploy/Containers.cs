using System.Runtime.InteropServices;
using System.Text.Json;

namespace Quorate.Interop.Tests.Deploy;

/// <summary>What a deployment file specifies for one container. A mount maps a volume's name to a path.</summary>
internal sealed record Container(string Host, string[] Environment, string[] Arguments, (string Volume, string Path)[] Mounts)
{
    /// <summary>Gets the DNS name that resolves to all containers of its kind, or an empty string.</summary>
    public string Service { get; init; } = "";
}

/// <summary>
/// Stands in for a container engine. Each container gets its own network and mount namespaces on a private bridge, so that the host names,
/// ports and paths of a deployment file apply unchanged. The user, the entry point and the default environment come from the Dockerfile.
/// </summary>
internal sealed class Containers : IDisposable
{
    /// <summary>A container on the same network that has neither volumes nor settings.</summary>
    public static readonly Container Outsider = new("outsider", [], [], []);

    private const string Network = """
        set -e
        mount -t tmpfs none /run
        ip link add bridge0 up type bridge
        for addresses; do
            i=$((i + 1))
            ip netns add host$i
            ip link add veth$i up master bridge0 type veth peer name eth0 netns host$i
            ipv6=/proc/sys/net/ipv6/conf/all/disable_ipv6
            [[ $addresses == *:* || ! -e $ipv6 ]] || ip netns exec host$i sh -c "echo 1 >$ipv6"
            for address in $addresses; do
                case $address in
                    *:*) ip -n host$i address add $address/64 dev eth0 nodad ;;
                    *) ip -n host$i address add $address/24 dev eth0 ;;
                esac
            done
            ip -n host$i link set eth0 up
            ip -n host$i link set lo up
        done
        echo ready
        exec sleep infinity
        """;

    private static readonly string[] s_dockerfile = File.ReadAllLines(Path.Combine(Checkout.Root, "deploy", "Dockerfile"));
    private readonly string _directory = Scratch.NewDirectory();
    private readonly Dictionary<string, ChildProcess> _running = [];
    private readonly List<string> _hosts;
    private readonly ChildProcess _network;
    private readonly IPVersions _versions;

    public Containers(IEnumerable<Container> containers, IPVersions versions = IPVersions.V4)
    {
        _versions = versions;
        Container[] all = [.. containers, Outsider];
        _hosts = [.. all.Select(static c => c.Host)];
        var addresses = all.Select(c => string.Join(' ', AddressesOf(c)));
        var names = all.SelectMany(AddressesOf, static (c, address) => $"{address} {c.Host} {c.Service}");
        _network = ChildProcess.Start(["unshare", "--net", "--mount", "bash", "-c", Network, "network", .. addresses]);
        File.WriteAllLines(HostsFile, ["127.0.0.1 localhost", .. names]);
        WaitUntilReady(_network);
    }

    /// <summary>Gets the image's user and group, as UID:GID.</summary>
    public static string User => Instructions("USER").Single();

    private string HostsFile => Path.Combine(_directory, "hosts");

    public IEnumerable<string> AddressesOf(Container container)
    {
        int number = _hosts.IndexOf(container.Host) + 1;
        if (_versions.HasFlag(IPVersions.V4))
            yield return $"10.0.0.{number}";
        if (_versions.HasFlag(IPVersions.V6))
            yield return $"fd00::{number}";
    }

    public string Volume(string name) => Directory.CreateDirectory(Path.Combine(_directory, "volumes", name)).FullName;

    /// <summary>Starts or replaces members, and waits until all of them are ready.</summary>
    public void Start(params Container[] containers)
    {
        foreach (var container in containers)
        {
            Stop(container);
            string[] command = [.. Words("ENTRYPOINT"), .. container.Arguments.Length > 0 ? container.Arguments : Words("CMD")];
            _running[container.Host] = ChildProcess.Start(Inside(container, command));
        }
        foreach (var container in containers)
            WaitUntilReady(_running[container.Host]);
    }

    /// <summary>Starts another program in a container, and waits until it prints "ready".</summary>
    public void Run(Container container, params string[] command) =>
        WaitUntilReady(_running[container.Host] = ChildProcess.Start(Inside(container, command)));

    /// <summary>Sends SIGTERM to all of these members at once, and returns their logs when they have exited.</summary>
    public string[] Terminate(params Container[] containers)
    {
        var children = Array.ConvertAll(containers, container => _running[container.Host]);
        Array.ForEach(children, static child => child.Signal(ChildProcess.SigTerm));
        Assert.All(children, static child => Assert.Equal(0, child.WaitForExitCode()));
        return Array.ConvertAll(children, static child => child.Output);
    }

    public void Stop(Container container)
    {
        if (_running.Remove(container.Host, out var child))
            child.Dispose();
    }

    public (int Code, string Text) TryExec(Container container, params string[] command)
    {
        var (code, output, error) = ChildProcess.Run(Inside(container, command), 90);
        return (code, output + error);
    }

    public string Exec(Container container, params string[] command)
    {
        var (code, text) = TryExec(container, command);
        Assert.True(code == 0, $"{string.Join(' ', command)} exited with {code}: {text}");
        return text.Trim();
    }

    /// <summary>Gets the status code of a URL from outside. Like a Kubernetes probe, it does not verify certificates.</summary>
    public string StatusCodeOf(string url) => Exec(Outsider, "curl", "-sSk", "-o", "/dev/null", "-w", "%{http_code}", url);

    public void Dispose()
    {
        foreach (var child in _running.Values)
            child.Dispose();
        _network.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static IEnumerable<string> Instructions(string name) =>
        s_dockerfile.Where(line => line.StartsWith(name + " ", StringComparison.Ordinal)).Select(line => line[(name.Length + 1)..]);

    private static string[] Words(string instruction) => JsonSerializer.Deserialize<string[]>(Instructions(instruction).Single())!;

    private static void WaitUntilReady(ChildProcess child) => child.WaitUntil(() => child.Output.Contains("ready"));

    private string[] Inside(Container container, string[] command)
    {
        string built = TestedCommand.Path;
        return
        [
            "nsenter",
            "--target",
            $"{_network.Pid}",
            "--mount",
            "ip",
            "netns",
            "exec",
            $"host{_hosts.IndexOf(container.Host) + 1}",
            "sh",
            Path.Combine(Checkout.Root, "tests", "Quorate.Interop.Tests", "Deploy", "container.sh"),
            Path.GetDirectoryName(built)!,
            Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."),
            HostsFile,
            User,
            .. container.Mounts.Select(mount => $"{Volume(mount.Volume)}:{mount.Path}"),
            "--",
            .. Instructions("ENV"),
            $"QUORATE_SEGMENTBYTES={ClusterOptions.SmallSegmentBytes}",
            .. container.Environment,
            .. command,
        ];
    }
}
