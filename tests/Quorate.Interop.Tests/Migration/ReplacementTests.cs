namespace Quorate.Interop.Tests.Migration;

/// <summary>
/// Follows docs/zookeeper/migration.md, forward and back, on a real ensemble with SASL, TLS, write load and connected clients.
/// </summary>
public sealed class ReplacementTests : IDisposable
{
    private static readonly string s_sources = Path.Join(Checkout.Root, "tests", "Quorate.Interop.Tests", "Migration");
    private readonly string _root = Scratch.NewDirectory("migration");
    private readonly List<(ChildProcess Process, string Directory)> _clients = [];
    private ReplacedServer[] _servers = [];
    private KerberosRealms? _realms;

    /// <summary>Gets the signals that stop ZooKeeper and Quorate. ZooKeeperExportTests exports from killed members in every run.</summary>
    public static TheoryData<int, int> Signals =>
        Amounts.Full
            ? new() { { ChildProcess.SigKill, ChildProcess.SigKill }, { ChildProcess.SigTerm, ChildProcess.SigTerm } }
            : new() { { ChildProcess.SigKill, ChildProcess.SigTerm } };

    [NeedsTheory(Needs.ZooKeeper | Needs.Kazoo), MemberData(nameof(Signals))]
    public void ZooKeeper_3_8_is_replaced_and_returns(int zooKeeperSignal, int quorateSignal) =>
        Replace(Java.ZooKeeper38, zooKeeperSignal, quorateSignal);

    [NeedsTheory(Needs.ZooKeeper | Needs.Kazoo | Needs.SparkAndFlink)]
    [Trait("Tier", "Full")]
    [InlineData(ChildProcess.SigKill)]
    [InlineData(ChildProcess.SigTerm)]
    public void ZooKeeper_3_9_is_replaced_and_returns(int signal) => Replace(Java.ZooKeeper39, signal, signal);

    [NeedsFact(Needs.ZooKeeper | Needs.Kerberos), Trait("Tier", "Full")]
    public void ZooKeeper_with_Kerberos_is_replaced_and_returns()
    {
        _realms = new KerberosRealms();
        Replace(Java.ZooKeeper38, ChildProcess.SigKill, ChildProcess.SigTerm);
    }

    public void Dispose()
    {
        _clients.ForEach(static client => client.Process.Dispose());
        foreach (var server in _servers)
            server.Dispose();
        _realms?.Dispose();
    }

    private void Replace(string classPath, int zooKeeperSignal, int quorateSignal)
    {
        _servers = ReplacedServer.Create(_root, classPath, 0, 1, 200); // sessions of server 200 have negative ids
        if (_realms is not null)
            UseKerberos(_realms);
        var load = new WriteLoad(_servers);
        StartServers(quorate: false);
        StartClients(classPath);
        Step("start");
        _ = _servers[0].Run(0, "settings");
        Assert.DoesNotContain("entry sasl:", _servers[0].Run(0, "import", "--dry-run"), StringComparison.Ordinal);

        load.RunAndStopServers(zooKeeperSignal);
        var files = _servers.Select(CopyFiles).ToArray();
        Assert.Contains("--import", _servers[0].Run(2, "serve"), StringComparison.Ordinal);
        StartServers(quorate: true);
        Step("forward");
        load.AssertNothingIsLost();

        load.RunAndStopServers(quorateSignal);
        Assert.Equal(files, _servers.Select(static server => server.ReadFiles()));
        foreach (var server in _servers)
        {
            server.MoveFilesAway();
            _ = server.Run(0, "export", "--zookeeper-dir", "data");
        }
        StartServers(quorate: false);
        Step("back");
        load.AssertNothingIsLost();

        _servers[0].Kill();
        Assert.Contains("zxid", _servers[0].Run(2, "serve", "--import"), StringComparison.Ordinal);
    }

    private void UseKerberos(KerberosRealms realms)
    {
        string sections = realms.JaasSection("Server", "zookeeper/localhost@HOME", "service.keytab") + realms.JaasSection("Client", "app");
        File.WriteAllText(Path.Join(_root, "server.jaas"), sections);
        realms.Shell("kinit -kt client.keytab other");
        foreach (var server in _servers)
            server.AddFlags(realms.JavaOption, "-Dzookeeper.kerberos.removeRealmFromPrincipal=true");
    }

    private void StartServers(bool quorate)
    {
        foreach (var server in _servers)
        {
            // ZooKeeper exits if it has extra writes and connects during the first leader's synchronization (docs/run/export.md).
            if (!quorate && server == _servers[2])
                Array.ForEach(_servers[..2], static first => first.WaitUntilServing());
            server.RunsQuorate = quorate;
            server.Start();
        }
        foreach (var server in _servers)
            server.WaitUntilServing();
    }

    private void StartClients(string classPath)
    {
        StartClient([
            .. Java.Command(classPath),
            .. ReplacedServer.Stores("-Dzookeeper.ssl", _root),
            "-Dzookeeper.client.secure=true",
            "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            "-Dzookeeper.extendedTypesEnabled=true",
            _realms?.JavaOption ?? "-Dzookeeper.fips-mode=false",
            $"-Djava.security.auth.login.config={_root}/server.jaas",
            Path.Join(s_sources, "Witness.java"),
            string.Join(',', _servers.Select(static server => "127.0.0.1:" + server.SecurePort)),
            .. _servers.Select(CopyOf),
        ]);
        string plainPorts = string.Join(',', _servers.Select(static server => server.Address));
        StartClient([
            Prerequisites.Python,
            "-B",
            Path.Join(s_sources, "witness.py"),
            plainPorts,
            _realms is null ? "DIGEST-MD5" : "GSSAPI",
        ]);
    }

    private void StartClient(string[] command)
    {
        string directory = Scratch.NewDirectory("client");
        _clients.Add((ChildProcess.Start(command, (_realms?.Options ?? new()) with { WorkingDirectory = directory }), directory));
    }

    /// <summary>Triggers a step with a file. The clients take turns, because kazoo changes nodes that the Java client compares.</summary>
    private void Step(string name)
    {
        foreach (var (client, directory) in _clients)
        {
            File.WriteAllText(Path.Join(directory, name), "");
            client.WaitForOutput("DONE " + name);
        }
    }

    private static string CopyOf(ReplacedServer server) => Path.Join(server.Directory, "copy");

    private static Dictionary<string, byte[]> CopyFiles(ReplacedServer server)
    {
        var files = server.ReadFiles();
        foreach (var (name, bytes) in files)
        {
            string path = Path.Join(CopyOf(server), name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, bytes);
        }
        return files;
    }
}
