using Quorate.Interop.Tests.Ground;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Tls;

/// <summary>Runs members on Java key stores, with each arrangement of ports that a zoo.cfg can ask for.</summary>
public sealed class KeyStorePortsTests
{
    private static readonly string[] s_clientTls = Set(
        "tlsCertificate=" + Store("chain.jks"),
        "tlsPassword=secret",
        "tlsAuthority=" + Store("root.jks")
    );

    [InteropFact(Needs.Quorate | Needs.CommandLineJava)]
    public void One_port_serves_every_kind_of_client_with_and_without_TLS_and_is_replayed()
    {
        string admin = $"127.0.0.1:{Ports.Free()}";
        using var all = Ensemble.Start(
            zookeeper: false,
            1,
            new Setting { Record = true, More = [.. s_clientTls, .. Set("tlsOnClientPort=true", "adminServer=" + admin)] }
        );
        var member = (QuorateMember)all[0];
        Run(member, Mode.Quorate, "map", "put", "m", "k", "42", "--servers", member.Address);
        Assert.Contains("42", Run(member, Mode.Quorate, "map", "get", "m", "k", "--servers", WithTls(member.Address)));
        Assert.Contains(
            "Created /secure",
            Run(
                member,
                "/usr/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                ZooKeeperMember.ClassPath,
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
                "/secure"
            )
        );
        Assert.Contains("open_file_descriptor_count", Deploy.AdminServerTests.Get($"{admin}/commands/mntr").Body);
        WaitFor(() => member.Word("mntr").Contains("zk_num_alive_connections\t1\n"), "no connection that was handed over is counted");
        Assert.Equal(0, member.Stop());
        Assert.Contains("clean: ", Run(member, Mode.Quorate, "replay", member.RecordDirectory, "--key", member.Data + "/record.key"));
    }

    [InteropFact(Needs.Quorate)]
    public void A_member_without_a_plaintext_port_serves_clients_and_HTTP_and_takes_backups()
    {
        using var all = Ensemble.Make(zookeeper: false, 1);
        var member = (QuorateMember)all[0];
        string backups = Directory.CreateDirectory(Path.Combine(member.Directory, "backups")).FullName;
        using var child = new Child(
            member.Directory,
            [
                .. member.Command().Select(a => a == member.Address ? "none" : a),
                .. s_clientTls,
                .. Set("secureClientPort=" + member.Address, "backupDirectory=" + backups, "backupIntervalMs=1000"),
            ],
            member.PidFile
        );
        WaitFor(() => child.OutText.Contains("ready: id=1 zookeeper=none "), "the member is ready");
        Run(member, Mode.Quorate, "map", "put", "m", "k", "42", "--servers", WithTls(member.Address));
        Assert.Equal(200, Deploy.AdminServerTests.Get($"127.0.0.1:{member.HttpPort}/api/maps/m/k").Status);
        WaitFor(() => Directory.GetFiles(backups, "*.qbak").Length > 0, "a backup is written");
    }

    [InteropFact(Needs.Quorate)]
    public void Members_use_and_reload_their_own_stores_without_client_TLS()
    {
        string keys = Path.Combine(Directory.CreateDirectory(Mode.Scratch).FullName, "quorum-store");
        File.Copy(Store("first.jks"), keys, overwrite: true);
        using var all = Ensemble.Start(
            zookeeper: false,
            2,
            new Setting
            {
                More = Set(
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
        WaitFor(() => all[0].Child!.OutText.Contains("the certificates were reloaded: CN=leaf"), "the store is reloaded");
    }

    [InteropFact(Needs.Quorate)]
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
        using var all = Ensemble.Make(zookeeper: false, 1);
        string[] serve = [.. ((QuorateMember)all[0]).Command().Where(a => a != "--zookeeper" && a != all[0].Address)];
        foreach (string setting in settings)
        {
            var (code, _, error) = Child.Run(all[0].Directory, [.. serve, .. Set("zookeeper=" + all[0].Address, setting)], 60);
            Assert.True(code == 2 && error.Contains(setting.Split('=')[0] + ": "), setting + "\n" + error);
        }
    }

    private static string Store(string name) => Path.Combine(Mode.Root, "tests", "KeyStores", name);

    private static string[] Set(params string[] settings) => [.. settings.SelectMany(setting => new[] { "--set", setting })];

    private static string WithTls(string address) =>
        $"{address};tlsCertificate={Store("chain.jks")};tlsAuthority={Store("root.jks")};tlsPassword=secret";

    private static string Run(Member member, params string[] command)
    {
        var (code, output, error) = Child.Run(Path.Combine(member.Directory, Path.GetRandomFileName()), command, 60);
        Assert.True(code == 0, output + error + member.Words());
        return output + error;
    }
}
