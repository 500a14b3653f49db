namespace Quorate.Interop.Tests.Tls;

/// <summary>Runs members on Java key stores, with each arrangement of ports that a zoo.cfg can ask for.</summary>
public sealed class KeyStorePortsTests
{
    private static readonly string[] s_clientTls = Set(
        "tlsCertificate=" + Store("chain.jks"),
        "tlsPassword=secret",
        "tlsAuthority=" + Store("root.jks")
    );

    [NeedsFact(Needs.CommandLineJava)]
    public void One_port_serves_every_kind_of_client_with_and_without_TLS_and_is_replayed()
    {
        string admin = $"127.0.0.1:{Ports.Free()}";
        using var all = ProcessCluster.Start(
            1,
            new ClusterOptions { Record = true, Arguments = [.. s_clientTls, .. Set("tlsOnClientPort=true", "adminServer=" + admin)] }
        );
        var member = all[0];
        Run(member, TestedCommand.Path, "map", "put", "m", "k", "42", "--servers", member.Address);
        Assert.Contains("42", Run(member, TestedCommand.Path, "map", "get", "m", "k", "--servers", WithTls(member.Address)));
        Assert.Contains(
            "Created /secure",
            Run(
                member,
                [
                    .. Java.Command(Java.ZooKeeper38),
                    "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
                    "-Dzookeeper.client.secure=true",
                    "-Dzookeeper.ssl.keyStore.location=" + Store("both.jks"),
                    "-Dzookeeper.ssl.keyStore.password=secret",
                    "-Dzookeeper.ssl.trustStore.location=" + Store("both.jks"),
                    "-Dzookeeper.ssl.trustStore.password=secret",
                    "org.apache.zookeeper.ZooKeeperMain",
                    "-server",
                    member.Address,
                    "create",
                    "/secure",
                ]
            )
        );
        Assert.Contains("open_file_descriptor_count", Deploy.AdminServerTests.Get($"{admin}/commands/mntr").Body);
        Wait.Until(
            () => member.FourLetterWord("mntr").Contains("zk_num_alive_connections\t1\n"),
            "no connection that was handed over is counted"
        );
        Assert.Equal(0, member.Stop());
        Assert.Contains(
            "clean: ",
            Run(member, TestedCommand.Managed, "replay", member.RecordDirectory, "--key", member.Data + "/record.key")
        );
    }

    [Fact]
    public void A_member_without_a_plaintext_port_serves_clients_and_HTTP_and_takes_backups()
    {
        using var all = ProcessCluster.Create(1);
        var member = all[0];
        string backups = Directory.CreateDirectory(Path.Combine(member.Directory, "backups")).FullName;
        using var child = ChildProcess.Start([
            .. member.Command().Select(a => a == member.Address ? "none" : a),
            .. s_clientTls,
            .. Set("secureClientPort=" + member.Address, "backupDirectory=" + backups, "backupIntervalMs=1000"),
        ]);
        Wait.Until(() => child.Output.Contains("ready: id=1 zookeeper=none "), "the member is ready");
        Run(member, TestedCommand.Path, "map", "put", "m", "k", "42", "--servers", WithTls(member.Address));
        Assert.Equal(200, Deploy.AdminServerTests.Get($"{member.HttpAddress}/api/maps/m/k").Status);
        Wait.Until(() => Directory.GetFiles(backups, "*.qbak").Length > 0, "a backup is written");
    }

    [Fact]
    public void Members_use_and_reload_their_own_stores_without_client_TLS()
    {
        string keys = Path.Combine(Scratch.NewDirectory(), "quorum-store");
        File.Copy(Store("first.jks"), keys, overwrite: true);
        using var all = ProcessCluster.Start(
            2,
            new ClusterOptions
            {
                Arguments = Set(
                    "tlsMembersCertificate=" + keys,
                    "tlsMembersPassword=secret",
                    "tlsMembers=" + Store("servers.p12"),
                    "tlsMembersAuthorityPassword=secret",
                    "tlsMembersVerifyHosts=both",
                    "tlsMembersReverseDns=true"
                ),
            }
        );
        File.Copy(Store("chain.p12"), keys, overwrite: true);
        Wait.Until(() => all[0].Process.Output.Contains("the certificates were reloaded: CN=leaf"), "the store is reloaded");
    }

    [Fact]
    public void Settings_that_cannot_be_honored_are_refused_by_name()
    {
        string[] settings =
        [
            "zookeeper=none",
            "tlsOnClientPort=true",
            "tlsMembersCertificate=x",
            "tlsMembersClientAuth=0",
            "tlsMembersVerifyHosts=x",
            "tlsProtocols=TLSv1",
            "tlsMembersCipherSuites=x",
            "adminServer=8080",
            "adminServerPath=x",
        ];
        using var all = ProcessCluster.Create(1);
        string[] serve = [.. all[0].Command().Where(a => a != "--zookeeper" && a != all[0].Address)];
        foreach (string setting in settings)
        {
            var (code, _, error) = ChildProcess.Run([.. serve, .. Set("zookeeper=" + all[0].Address, setting)]);
            Assert.True(code == 2 && error.Contains(setting.Split('=')[0] + ": "), setting + "\n" + error);
        }
    }

    private static string Store(string name) => Path.Combine(Checkout.Root, "tests", "KeyStores", name);

    private static string[] Set(params string[] settings) => [.. settings.SelectMany(setting => new[] { "--set", setting })];

    private static string WithTls(string address) =>
        $"{address};tlsCertificate={Store("chain.jks")};tlsAuthority={Store("root.jks")};tlsPassword=secret";

    private static string Run(ClusterMember member, params string[] command)
    {
        var (code, output, error) = ChildProcess.Run(command);
        Assert.True(code == 0, output + error + member.Output());
        return output + error;
    }
}
