using System.Text;
using Quorate.Cli.ZooCfg;
using Quorate.Commands;

namespace Quorate.Cli.Tests.ZooCfg;

public class ZooCfgFileTests : ZooCfgFixture
{
    private const string Tls = "secureClientPort=2281\nssl.keyStore.location=/k\n";
    private const string QuorumTls = "sslQuorum=true\nssl.quorum.keyStore.location=/qk\nssl.quorum.trustStore.location=/qt\n";

    [Theory]
    [InlineData(
        "01",
        "",
        "zookeeper=127.0.0.1:17181 tickTime=2000 members= data=~/01/quorate adminServer=0.0.0.0:8080 maxClientCnxns=60 "
            + "4lw.commands.whitelist=srvr extendedTypesEnabled=false http=127.0.0.1:0 httpChanges=operator"
    )]
    [InlineData("02", "", "zookeeper=0.0.0.0:17181 tickTime=3000 maxClientCnxns=0 adminServer=")]
    [InlineData("03", "", "zookeeper=0.0.0.0:17181 members= data=~/03/datalog/quorate")]
    [InlineData("05", "serverRequireSasl", "prometheus=0.0.0.0:17141 adminServer=0.0.0.0:17080 requiredAuthSchemes= saslAcls=true")]
    [InlineData("06", "", "quorums=zones:1=g1*10,2=g1*1,3=g1*1 protocol=zab checkAcls=true jute.maxbuffer=8388608")]
    [InlineData("07", "", "zookeeper=127.0.0.1:17181 secureClientPort=0.0.0.0:17182 tlsMembers=~/07/trust.p12 x509=true")]
    [InlineData("08", "", "id=3 zookeeper=0.0.0.0:17181 checkAcls=false allowReconfig=true minSessionTimeout=4000")]
    [InlineData("09", "Kerberos needs a JAAS file", "members=1=127.0.0.1:17318,2=127.0.0.2:17318,3=127.0.0.3:17318 saslAcls=true")]
    [InlineData("11", "dataDir is not set", "zookeeper=none")]
    [InlineData("12", "", "members= adminServer=0.0.0.0:17080")]
    [InlineData("13", "a comment needs a line of its own", "zookeeper=0.0.0.0:17181")]
    [InlineData("14", "", "id=254 maxClientCnxns=500 auditLog=~/14/log/quorate/audit.log")]
    [InlineData("16", "serverRequireSasl", "id=2 requiredAuthSchemes=sasl saslSuperUsers=super jaasFile=~/16.jaas tlsClients=none")]
    public void Real_configurations_keep_their_meaning(string sample, string problem, string settings)
    {
        var loaded = LoadFile(Sample(sample));
        if (problem.Length == 0)
            loaded.Valid();
        else
            AssertRefused(problem, loaded);
        AssertSettings(settings, loaded.Options);
        Assert.DoesNotContain(loaded.Zoo!.Entries, static e => e.Status == ZooStatus.Unknown);
    }

    [Fact]
    public void Roles_versions_and_Windows_paths_are_read_as_in_ZooKeeper()
    {
        Assert.Equal([1, 2], EnsembleSettings.VotersOf(LoadFile(Sample("08")).Options));
        Assert.Equal([1, 2, 254], EnsembleSettings.VotersOf(LoadFile(Sample("14")).Options));
        AssertWarns("D:zookeeperdata', because a single backslash", LoadFile(Sample("12")));
        Assert.Equal(0x10000000a, LoadFile(Sample("16")).Options.Compatibility.ConfigVersion);
    }

    [Theory]
    [InlineData("a=1\r\nb:2\rc 3\n\td\f = \t4 \t", "a>1|b>2|c>3|d>4")]
    [InlineData("a==1\nb :=2\nc\n=4", "a>=1|b>=2|c>|>4")]
    [InlineData("# x\\\na=1\n ! y\nb=2 # z", "a>1|b>2 # z")]
    [InlineData("a=1\\\r\n   #2\\\n\nb=3\\\\\nc=4\\", "a>1#2|b>3\\|c>4")]
    [InlineData("a\\=\\ b=\\u00\\\n 41\\t\\z", "a= b>A\tz")]
    public void Properties_have_the_syntax_of_Java(string text, string expected) =>
        Assert.Equal(expected, string.Join('|', JavaProperties.Parse(text, static _ => "").Select(static e => $"{e.Name}>{e.Value}")));

    [Fact]
    public void Encodings_and_the_size_limit_are_handled()
    {
        string path = Write("zoo.cfg", "");
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            File.WriteAllText(path, Expand(Basic), encoding);
            Assert.Empty(LoadFile(path).Valid().Notices);
        }
        AssertWarns("/\u00c3\u00a4', because the file is read as ISO 8859-1", Load("clientPort=1\ndataDir=~/\u00e4"));
        Load(Expand(Basic).PadRight(ConfigText.MaxBytes)).Valid();
        Assert.Throws<CommandException>(() => Load(Expand(Basic).PadRight(ConfigText.MaxBytes + 1)));
    }

    [Theory]
    [InlineData("server.1=", "server.1 (")]
    [InlineData("server.x=a:1:2", "must have a number")]
    [InlineData(@"dataLogDir=C:\users\zk", "four hexadecimal digits")]
    [InlineData("server.1=a:1:2;2182", "differs from the client address")]
    [InlineData("clientPort=65536", "from 0 to 65535")]
    [InlineData("tickTime=0", "zoo.cfg line 3")]
    [InlineData("sslQuorum=yes", "not true or false")]
    [InlineData("sslQuorum=true", "needs both")]
    [InlineData("secureClientPort=2281", "needs a certificate")]
    [InlineData("secureClientPortAddress=a", "secureClientPort is not set")]
    [InlineData("standaloneEnabled=false", "no server is listed")]
    [InlineData("dynamicConfigFile=~/missing", "cannot read")]
    [InlineData(Three + "group.1=1:2", "server 3 is in no group")]
    [InlineData(Three + "group.1=1:2:3\ngroup.2=3", "two groups")]
    [InlineData(Three + "group.1=1:2:3\nweight.1=256", "too large")]
    [InlineData("enforce.auth.enabled=true\nenforce.auth.schemes=,", "no scheme")]
    [InlineData("authProvider.1=com.example.Ldap", "cannot be loaded")]
    [InlineData("DigestAuthenticationProvider.enabled=false", "cannot be disabled")]
    [InlineData("admin.forceHttps=true", "no HTTPS")]
    [InlineData(Tls + "ssl.crl=true", "revocation")]
    [InlineData(Tls + "ssl.keyStore.type=BCFKS", "store type")]
    [InlineData(QuorumTls + "ssl.quorum.clientAuth=want\nquorum.auth.serverRequireSasl=true", "mutual TLS")]
    public void Invalid_and_unsupported_lines_stop_the_start(string lines, string problem)
    {
        Write("d/myid", "1");
        AssertRefused(problem, Load(Basic + lines));
    }

    [Theory]
    [InlineData("ssl.crl=false\nquorum.auth.serverRequireSasl=FALSE\nadmin.forceHttps=true\nadmin.enableServer=false", "adminServer=")]
    [InlineData(QuorumTls + "quorum.auth.serverRequireSasl=true", "tlsMembers=/qt tlsCertificate= tlsMembersVerifyHosts=both")]
    [InlineData(Tls + "ssl.keyStore.password=\"q\"\nssl.protocol=TLSv1.2", "tlsClients=need tlsPassword=\"q\" tlsProtocols=TLSv1.2")]
    [InlineData(Tls + "ssl.keyStore.passwordPath=~/password\nssl.keyStore.password=other", "tlsPassword=secret")]
    [InlineData("ssl.keyStore.location=/k\nenforce.auth.schemes=digest", "tlsCertificate= requiredAuthSchemes=")]
    [InlineData("4lw.commands.whitelist=", "4lw.commands.whitelist=srvr")]
    [InlineData("4lw.commands.whitelist=ruok, stat # or *", "4lw.commands.whitelist=ruok")]
    [InlineData("superUser=a\nsuperUser.1=b\nsuperUser.2=c,d", "saslSuperUsers=a,b")]
    [InlineData("server.1=[::1]:1:2;2181\nserver.2=[::1]:3:4", "zookeeper=[::]:2181")]
    [InlineData("clientPortAddress=::1\nclientPort=65535", "zookeeper=[::1]:65535")]
    [InlineData(Three + "group.1=1:2:3\nquorumListenOnAllIPs=true", "quorums=majority protocol=raft peer=0.0.0.0:2888")]
    [InlineData(
        Three + "server.4=d:1:2:observer\ngroup.1=1:2\ngroup.2=3\nweight.1=2550\nweight.2=10",
        "quorums=zones:1=g1*255,2=g1*1,3=g2*1"
    )]
    public void Lines_reach_their_settings(string lines, string settings)
    {
        Write("d/myid", "\uFEFF1\r\n");
        Write("password", "secret\n");
        AssertSettings(settings, Load(Basic + lines).Valid());
    }

    [Theory]
    [InlineData("ticktime=1", "did you mean tickTime?")]
    [InlineData("sever.2=a:1:2", "did you mean server.2?")]
    [InlineData("zookeeper.skipACL=yes", "did you mean skipACL?")]
    [InlineData("tickTime=1\ntickTime=2000", "line 3): replaced by")]
    [InlineData("sessionRequireClientSASLAuth=yes", "counts as false")]
    [InlineData("localSessionsEnabled=true", "no effect")]
    [InlineData("jute.maxbuffer=8388609", "lowered")]
    public void Surprises_are_reported_once(string lines, string warning) => AssertWarns(warning, Load(Basic + lines));

    [Fact]
    public void A_server_needs_a_client_port_and_a_valid_id()
    {
        AssertSettings("zookeeper=none secureClientPort=0.0.0.0:2281", Load("dataDir=~/d\n" + Tls).Valid());
        Assert.Contains("no client port", Assert.Single(Load("dataDir=~/d").Problems), StringComparison.Ordinal);
        AssertRefused("myid", Load(Basic + Three));
        Write("d/myid", "replace this text with the server's ID");
        AssertRefused("is not a number", Load(Basic));
    }

    [Fact]
    public void Other_layers_override_the_file_and_can_supply_a_protection()
    {
        Variables["QUORATE_ZOO_CFG"] = Write("zoo.cfg", Basic + "tickTime=1000\nquorum.auth.serverRequireSasl=true");
        Variables["QUORATE_CONFIG"] = Write("q.json", """{ "tickTime": 500, "tlsCertificate": "/c" }""");
        Variables["QUORATE_HTTP"] = "127.0.0.1:8080";
        var loaded = LoadFile(null, "tlsMembers=/ca");
        AssertSettings("tickTime=500 adminServer= httpChanges=operator zookeeper=0.0.0.0:2181", loaded.Valid());
        Assert.Equal(ZooStatus.Overridden, loaded.Zoo!["tickTime"]!.Status);
        Assert.Null(LoadFile("none").Zoo);
        Assert.Throws<CommandException>(() => LoadFile(""));
    }

    [Fact]
    public void Adding_dataLogDir_never_starts_an_empty_member()
    {
        Write("d/quorate/identity", "");
        AssertSettings("data=~/d/quorate", Load(Basic + "dataLogDir=~/log").Valid());
        Directory.CreateSymbolicLink(Expand("~/link"), "d");
        Load(Basic + "dataLogDir=~/link").Valid();
        Write("log/quorate/identity", "");
        AssertRefused("contain data", Load(Basic + "dataLogDir=~/log"));
        Load(Basic + "dataLogDir=~/log", "data=~/d/quorate").Valid();
    }

    [Fact]
    public void Every_key_has_one_row_and_survives_odd_values()
    {
        foreach (string key in ZooKeys.All.SelectMany(static row => row.Names).Select(static name => name.Replace('*', '1')))
        {
            Assert.Single(ZooKeys.All, row => row.Matches(key));
            if (ZooKeeperSettings.FindCounterpart(key) is { } own)
                AssertWarns($"is ignored: set {Settings.Find(own)!.Name},", LoadFile(null, key + "=true"));
            if (ZooKeys.Find(key)!.Kind != ZooKeyKind.Honored)
                continue;
            foreach (string value in new[] { "", "-1", @"\u0000" })
                Assert.All(Load($"{Basic}{Tls}{QuorumTls}{key}={value}").Zoo!.Entries, static e => Assert.NotEmpty(e.Meaning));
        }
    }

    [Fact]
    public void The_documentation_has_the_table_of_keys()
    {
        string path = Checkout.PathOf("docs/zookeeper/zoo-cfg.md"),
            page = File.ReadAllText(path);
        string expected = page[..page.IndexOf("| key | class |", StringComparison.Ordinal)] + ZooKeys.Markdown();
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(path, expected);
        else
            Assert.True(page == expected, "docs/zookeeper/zoo-cfg.md differs from ZooKeys.cs; run this test with QUORATE_REWRITE=1");
        Assert.All(JvmOptions.Variables.Concat(ImageVariables.Keys.Select(static k => k.Variable)), name =>
            Assert.Contains($"`{name}`", page, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("a:2888:3888:observer", "Restore only member 2")]
    [InlineData("0.0.0.0:2888:3888", "real address")]
    public void A_restore_needs_the_lowest_voter_at_its_real_address(string own, string advice)
    {
        Write("d/myid", "1");
        var restore = new Quorate.Backups.ClusterRestore(Load(Basic + Three + "server.1=" + own).Valid());
        Assert.Contains(advice, Assert.Throws<Quorate.Storage.StorageRefusal>(restore.Validate).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_continued_line_does_not_reveal_a_password()
    {
        var loaded = Load(Basic + "tickTime=2000\\\nssl.keyStore.password = hunter2");
        AssertRefused("trailing backslash", loaded);
        Assert.DoesNotContain("hunter2", string.Concat(loaded.Zoo!.Entries.Select(static e => e.ShownValue).Concat(loaded.Problems)));
    }

    [Fact]
    public void The_protocol_restricts_the_TLS_version() =>
        AssertSettings("tlsProtocols=TLSv1.3", Load(Basic + "secureClientPort=2281\nssl.protocol=TLSv1.3").Options);

    [Theory]
    [InlineData("tickTime=2000", 500)]
    [InlineData("tickTime=9000", 1000)]
    [InlineData("tickTime=100", 150)]
    [InlineData("electionTimeoutMs=200", 200)]
    [InlineData("protocol=totem", 150)]
    public void The_sync_limit_raises_the_election_timeout(string set, int expected) =>
        Assert.Equal(expected, Load(Basic + "syncLimit=5", set).Valid().ElectionTimeoutMs);

    [Fact]
    public void Two_listeners_cannot_share_a_port() => AssertRefused("port 2181 is used twice", Load(Basic + "secureClientPort=2181"));

    [Theory]
    [InlineData("127.0.0.1", "true", false)]
    [InlineData("127.0.0.2", "true", true)]
    [InlineData("127.0.0.2", "false", false)]
    public void The_check_warns_of_a_quorum_certificate_for_another_address(string host, string verifies, bool warns)
    {
        Write("d/myid", "1");
        var loaded = Load(
            Basic
                + $"""
                server.1={host}:2888:3888
                server.2=127.0.0.3:2888:3888
                sslQuorum=true
                ssl.quorum.keyStore.location={Checkout.PathOf("tests/KeyStores/chain.jks")}
                ssl.quorum.keyStore.password=secret
                ssl.quorum.trustStore.location={Checkout.PathOf("tests/KeyStores/root.jks")}
                ssl.quorum.allowReverseDnsLookup=false
                ssl.quorum.hostnameVerification={verifies}
                """
        );
        var warnings = Quorate.Cli.Serve.SettingFiles.Check(loaded.Valid());
        Assert.Equal(warns, warnings.Any(static warning => warning.Contains("will not form", StringComparison.Ordinal)));
    }
}
