using System.Net.Http;
using System.Net.Sockets;
using Quorate.Hosting;
using Quorate.Runtime.Joining;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Tests.Instances;

/// <summary>Tests the addresses at which an instance listens, and which it gives to the others.</summary>
[Trait("Tier", "Slow")]
public sealed class OwnAddressTests : IDisposable
{
    /// <summary>Runs a command on a machine with two networks, whose name has a loopback address, as on Debian.</summary>
    private const string Machine = """
        set -e
        ip link set lo up
        ip link add own type veth peer name other
        ip address add 10.9.0.1/24 dev own
        ip address add 10.0.0.1/24 dev own
        ip link set own up
        hostname host1
        printf '127.0.1.1 host1\n10.0.0.2 host2\n' > "$0"
        mount --bind "$0" /etc/hosts
        exec "$@"
        """;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [NeedsTheory(Needs.Namespaces), Trait("Platform", "Linux")]
    [InlineData("--join host1:7101,host2:7101", "any machine that reaches 10.0.0.1:7101")]
    [InlineData("--join host1:7101,host2:7101 --peer host1:7101", "host2:7101 is on another machine")]
    [InlineData("--join host2:7101 --peer [::]:7101 --advertise localhost:7101", "host2:7101 is on another machine")]
    [FullData("--join host1:7101,host3:7101", "any machine that reaches 10.")]
    public void An_instance_takes_no_loopback_address_beside_other_machines(string flags, string error)
    {
        string[] machine = ["unshare", "--net", "--mount", "--uts", "bash", "-c", Machine, _directory.PathOf("hosts")];

        using var serve = ChildProcess.Start([.. machine, .. Serve(flags)]);

        Assert.Equal(2, serve.WaitForExitCode());
        Assert.Contains(error, serve.Error);
    }

    [NeedsFact(Needs.Namespaces), Trait("Platform", "Linux")]
    public void A_member_finds_its_network_while_DNS_fails()
    {
        var storage = new StorageOptions { DataDirectory = _directory.PathOf("data"), Self = ReplicaId.None };
        var members = new ClusterConfiguration([new(new ReplicaId(2), 2, true, "10.0.0.2:7101")]);
        using (var disk = new FileDisk(static () => { }))
        using (var directory = JoinDirectory.Open(disk, storage, new SystemSeed()))
            new KnownClusters(directory, new EventLogQueue()).Remember(new(1, 0, new(1, members)));

        An_instance_takes_no_loopback_address_beside_other_machines("--join unknown:7101", "any machine that reaches 10.0.0.1:7101");
    }

    [Theory, InlineData("0"), InlineData("1")]
    public async Task The_IPv6_wildcard_accepts_IPv4_on_every_port(string lacksIPv6)
    {
        var (peer, client, http) = (Ports.Free(), Ports.Free(), Ports.Free());
        string ports = $"--join 127.0.0.1:{peer} --peer [::]:{peer} --zookeeper [::]:{client} --http [::]:{http}";
        using var serve = ChildProcess.Start(
            Serve(ports + " --voters 1 --set httpChanges=anyone --set clusterSecret=the-secret-of-the-tests"),
            new() { Environment = [("DOTNET_SYSTEM_NET_DISABLEIPV6", lacksIPv6)] }
        );
        await serve.WaitForOutputAsync("ready: ");

        new TcpClient("127.0.0.1", peer).Dispose();
        new TcpClient("127.0.0.1", client).Dispose();
        using var web = new HttpClient();
        (await web.PostAsync($"http://127.0.0.1:{http}/api/counters/visits", null)).EnsureSuccessStatusCode();
    }

    private string[] Serve(string flags) =>
        [TestedCommand.Path, "serve", "--cluster-name", "shop", "--data", _directory.PathOf("data"), .. flags.Split(' ')];
}
