namespace Quorate.Interop.Tests.Authentication;

/// <summary>Runs ZooKeeper and Quorate with the same Kerberos files, and compares the identities of clients (access.md §8).</summary>
public sealed class KerberosComparisonTests : IDisposable
{
    private const string Rules = @"RULE:[2:$1@$0](.*@\QAWAY\E)s/(\w+)@.*/$1_away/ RULE:[1:$1@$0](other@HOME)s/.*/renamed/DEFAULT";
    private static readonly string[] s_principals = ["app", "other", "admin", "hbase/node1", "app@AWAY", "super@AWAY", "etl/node2@AWAY"];
    private readonly KerberosRealms _realms = new();
    private Server[] _servers = [];

    public void Dispose()
    {
        Array.ForEach(_servers, static server => server.Dispose());
        _realms.Dispose();
    }

    [NeedsFact(Needs.Kerberos | Needs.ZooKeeper)]
    public void Short_identities_and_refusals_are_those_of_ZooKeeper()
    {
        Start(Java.ZooKeeper38, "kerberos.removeHostFromPrincipal=true", "kerberos.removeRealmFromPrincipal=true", "superUser=admin");
        AssertJava(Java.ZooKeeper38, "sasl:app sasl:renamed sasl:admin,super: sasl:hbase sasl:app@AWAY sasl:super@AWAY sasl:etl_away");
        Assert.Equal(["sasl:app", "sasl:app"], AtBoth("kazoo"));
        Assert.DoesNotContain("No client can match", DryRun(removesRealm: true));
        Assert.Contains("No client can match the ACL entry sasl:app,", DryRun(removesRealm: false));
        Assert.Equal(["refused", "refused"], AtBoth("login", "HTTP"));
        Assert.Equal(["sasl:app", "sasl:app"], AtBoth("login", "zookeeper admin"));

        _realms.Shell("kadmin.local ktadd -k service.keytab zookeeper/localhost");
        Assert.Equal(["sasl:app", "sasl:app"], AtBoth("login"));
        _realms.Shell("kinit -kt client.keytab app");
        Assert.Equal(["sasl:app", "sasl:app"], AtBoth("login"));

        // Without a matching rule, ZooKeeper accepts the client's claim.
        _realms.Shell("kdestroy -A; kinit -kt client.keytab app@AWAY");
        Assert.Equal(["sasl:claimed", "sasl:app@AWAY"], AtBoth("login", "zookeeper claimed"));
        _servers[1].Process.WaitForOutput("no rule matches app@AWAY");
    }

    [NeedsFact(Needs.Kerberos | Needs.SparkAndFlink), Trait("Tier", "Full")]
    public void Java_3_9_logs_in_with_its_defaults_and_long_identities_are_those_of_ZooKeeper()
    {
        Start(Java.ZooKeeper39, "superUser=admin@HOME");
        AssertJava(
            Java.ZooKeeper39,
            "sasl:app@HOME sasl:renamed@HOME sasl:admin@HOME,super: sasl:hbase/node1@HOME sasl:app@AWAY sasl:super@AWAY "
                + "sasl:etl_away/node2@AWAY"
        );
    }

    private string[] JavaOptions => [_realms.JavaOption, "-Djava.security.auth.login.config=" + _realms.PathOf("jaas")];

    private void Start(string classPath, params string[] lines)
    {
        string service = _realms
            .JaasSection("Server", "zookeeper/localhost", "service.keytab")
            .Replace("keyTab=\"", "keyTab=\"file:")
            .Replace("};", "org.apache.zookeeper.server.auth.DigestLoginModule required user_bob=unused; };");
        File.WriteAllLines(_realms.PathOf("jaas"), [service, .. s_principals.Select(name => _realms.JaasSection(name, name))]);
        string options = $"{string.Join(' ', JavaOptions)} -Dzookeeper.security.auth_to_local='{Rules}'";
        _servers =
        [
            new([.. Java.Command(classPath), "org.apache.zookeeper.server.ZooKeeperServerMain"], options, lines),
            new([TestedCommand.Path, "serve", "--set", ClusterOptions.SmallSegments, "--zoo-cfg"], options, lines),
        ];
        Array.ForEach(_servers, static server => server.Start());
        Array.ForEach(_servers, static server => server.WaitUntilServing());
    }

    private string DryRun(bool removesRealm) =>
        _realms.Shell(
            $"{TestedCommand.Path} import --dry-run --zoo-cfg {_servers[0].Directory}/zoo.cfg "
                + $"--set jaasFile=jaas --set kerberosRemoveRealm={removesRealm} 2>&1"
        );

    private string[] AtBoth(string function, string arguments = "") =>
        [.. _servers.Select(server => _realms.Shell($"$client {function} {server.Port} {arguments}"))];

    private void AssertJava(string classPath, string expected) => Assert.All(_servers, server =>
        {
            string source = Checkout.PathOf("tests/Quorate.Interop.Tests/Authentication/Tickets.java");
            var result = ChildProcess.Run([.. Java.Command(classPath), .. JavaOptions, source, server.Address, .. s_principals], 120);
            result.AssertSuccess();
            Assert.Equal(expected, result.Output.Trim().ReplaceLineEndings(" "));
        });

    private sealed class Server(string[] command, string options, string[] lines) : ServerProcess(Scratch.NewDirectory(), 1, Ports.Free())
    {
        protected override ChildProcess Spawn()
        {
            string file = Path.Join(Directory, "zoo.cfg");
            File.WriteAllLines(
                file,
                [
                    $"dataDir={Directory}",
                    $"clientPort={Port}",
                    "clientPortAddress=127.0.0.1",
                    "admin.enableServer=false",
                    "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                    "sessionRequireClientSASLAuth=true",
                    .. lines,
                ]
            );
            return ChildProcess.Start(
                [.. command, file],
                new() { WorkingDirectory = Directory, Environment = [("JAVA_TOOL_OPTIONS", options), ("KRB5RCACHEDIR", Directory)] }
            );
        }
    }
}
