using System.Security.Authentication;
using Quorate.Hosting;
using Quorate.Typed;

namespace Quorate.Cli.Tests.ZooCfg;

/// <summary>Tests the Kerberos files and name rules of existing sites, without a KDC (access.md §8).</summary>
public sealed class KerberosSettingsTests : ZooCfgFixture
{
    [Theory]
    [InlineData("DEFAULT", "hbase/node@HOME", "hbase")]
    [InlineData("DEFAULT", "super@AWAY", "super@AWAY")]
    [InlineData("DEFAULT", "super@HOME", "super")]
    [InlineData("RULE:[1:$1@$0](ops@AWAY)s/.*/super/", "ops@AWAY", "super")]
    [InlineData("RULE:[1:$1@$0](a|.*@AWAY)s/@.*//", "a@AWAY.ORG", "a@AWAY.ORG")]
    [InlineData("RULE:[1:$1@$0] DEFAULT", "a@HOME", "a@HOME")]
    [InlineData(@"RULE:[2:$2;$1@$0](.*@\QA.B\E$)s/([\w-]+);(\p{Lower}+).*/$20\_$1\$/", "nn/h-1@A.B", "nn0_h-1$")]
    [InlineData(@"RULE:[1:$1](\w+)", "é@AWAY", "é@AWAY")]
    [InlineData("RULE:[2:$1]\nRULE:[1:$1]s/a(?=n)/o/gDEFAULT", "banana@HOME", "bonona")]
    [InlineData("RULE:[1:$1]s/a/o/", "banana@HOME", "bonana")]
    [InlineData("RULE:[1:$1$1$1$1$1$1$1$1]s/(a|aa)+b|.+/x/", "aaaaaaaaaaaa@HOME", "x")]
    public void Rules_give_the_identity(string rules, string principal, string identity) => Assert.Equal(identity, Map(rules, principal));

    [Theory]
    [InlineData("RULE:[1:$1@$0](.*@AWAY)s/@.*//", "super@AWAY", "foreign principal")]
    [InlineData("DEFAULT", "WELLKNOWN/ANONYMOUS@HOME", "anonymous")]
    [InlineData("DEFAULT", @"admin\/x@HOME", "does not have the form")]
    [InlineData("DEFAULT", "a/b/c@HOME", "does not have the form")]
    [InlineData("RULE:[1:$1$1$1$1$1$1$1$1]s/(a|aa)+(?=b)/x/", "aaaaaaaaaaaa@HOME", "takes too long")]
    public void A_principal_is_refused(string rules, string principal, string cause) =>
        Assert.Contains(cause, Assert.Throws<AuthenticationException>(() => Map(rules, principal)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("RULE:[1:$1]s/a/b//L", "Hadoop")]
    [InlineData("RULE:[1:$1],DEFAULT", "with spaces")]
    [InlineData("RULE:[1:$2]", "$0 to $1")]
    [InlineData("RULE:[1:$1]s/a/$1/", "in the replacement")]
    [InlineData("RULE:[1:$1]([a-z&&b])", "intersected")]
    public void An_invalid_rule_names_its_cause(string rules, string cause) =>
        Assert.Contains(cause, Assert.Throws<FormatException>(() => NameRule.ParseAll(rules)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("""JVMFLAGS="-Dzookeeper.security.auth_to_local='RULE:[1:\$1] DEFAULT' -Xmx1g" """)]
    [InlineData("""JVMFLAGS='-Xmx1g "-Dzookeeper.security.auth_to_local=RULE:[1:$1] DEFAULT"'""")]
    [InlineData("""JVMFLAGS='-Dzookeeper.security.auth_to_local=RULE:[1:$1] DEFAULT -Xmx1g'""")]
    public void Rules_in_a_script_may_contain_spaces(string script)
    {
        Write("java.env", script);
        Assert.Equal("RULE:[1:$1] DEFAULT", Load(Basic, "kerberosKeytab=k").Valid().Compatibility.KerberosNameRules);
    }

    [Theory]
    [InlineData("""com.ibm.security.auth.module.Krb5LoginModule required useKeytab="file:///k" credsType=both principal=zk""")]
    [InlineData("""Digest required user_a=b; Krb5LoginModule required useTicketCache=true keyTab="FILE:/k" principal="${name}" """)]
    public void The_JAAS_file_names_the_service(string modules)
    {
        Variables["JVMFLAGS"] = "-Dname=zk -Djava.security.auth.login.config=" + Write("jaas", $"Server {{ {modules}; }};");
        Assert.Equal(("/k", "zk"), JaasFile.KerberosOf(Load(Basic).Valid().Compatibility));
    }

    [Fact]
    public void A_Hadoop_configuration_lacks_only_the_protection_between_members()
    {
        Variables["JVMFLAGS"] = "-Djava.security.auth.login.config=~/09.jaas -Djava.security.krb5.realm=R -Djava.security.krb5.kdc=k";
        var loaded = LoadFile(Sample("09"));
        Assert.Equal([true, true], loaded.Problems.Select(static problem => problem.Contains("mutual TLS", StringComparison.Ordinal)));
        AssertSettings("kerberosRemoveHost=true kerberosRemoveRealm=true kerberosRealm=R", loaded.Options);
    }

    [Theory]
    [InlineData("client", true)]
    [InlineData("client,peer", false)]
    public void A_secret_replaces_SASL_between_members(string openPorts, bool isValid) =>
        Assert.Equal(
            isValid,
            Load(Basic + "quorum.auth.serverRequireSasl=true", "secret=0123456789abcdef", "openPorts=" + openPorts).Problems.Count == 0
        );

    [Theory]
    [InlineData("java.security.krb5.conf")]
    [InlineData("java.security.krb5.realm")]
    [InlineData("zookeeper.security.auth_to_local")]
    [InlineData("zookeeper.kerberos.removeHostFromPrincipal")]
    public void An_unknown_value_matters_only_with_Kerberos(string property)
    {
        Write("java.env", $"JVMFLAGS=-D{property}=$UNSET");
        Assert.Empty(Load(Basic, "jaasFile=" + Write("jaas", "Server { Digest required user_a=b; };")).Problems);
        AssertRefused("unset variable", Load(Basic, "kerberosKeytab=k"));
    }

    [Theory]
    [InlineData(-5000, false)]
    [InlineData(600, false)]
    [InlineData(700, true)]
    public void An_authenticator_is_remembered_for_twice_the_skew(int seconds, bool isForgotten)
    {
        var cache = new ReplayCache();
        bool Add(byte authenticator, long now) => cache.TryAdd([authenticator], now, time => Math.Abs(time - now) <= 300);
        Assert.True(Add(1, 10_000));
        Assert.True(Add(2, 10_000 + seconds));
        Assert.Equal(isForgotten, Add(1, 10_000 + seconds));
    }

    [Fact]
    public void A_keytab_protects_the_other_interfaces() =>
        Assert.Equal(
            AnonymousAccess.DataOnly,
            AuthenticationSettings.AnonymousAccessOf(new() { Compatibility = { KerberosKeytab = "k" } })
        );

    [Fact]
    public void A_partly_written_keytab_is_recognized()
    {
        byte[] file = Convert.FromHexString("0502 00000016 0001 000152 00017a 00000001 00000000 07 0012 0001ff".Replace(" ", ""));
        Assert.Equal("z@R", Assert.Single(Keytab.Parse(file)).Principal);
        for (int length = 0; length < file.Length; length++)
            Assert.Throws<FormatException>(() => Keytab.Parse(file.AsSpan(0, length)));
    }

    private static string Map(string rules, string principal) =>
        new KerberosNames(
            new()
            {
                KerberosNameRules = rules,
                KerberosRemoveHost = true,
                KerberosRemoveRealm = true,
            },
            "HOME"
        ).IdentityOf(principal, static _ => { });
}
