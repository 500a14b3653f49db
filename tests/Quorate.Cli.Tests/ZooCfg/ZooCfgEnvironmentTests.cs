using Quorate.Cli.ZooCfg;

namespace Quorate.Cli.Tests.ZooCfg;

public class ZooCfgEnvironmentTests : ZooCfgFixture
{
    private const string Require = "-Dzookeeper.sessionRequireClientSASLAuth=true";

    [Fact]
    public void Options_have_the_precedence_of_ZooKeeper()
    {
        Variables["SERVER_JVMFLAGS"] = "-Xmx1g -Djute.maxbuffer=2000 -Dzookeeper.enforceQuota=true -Dzookeeper.tickTime=5 -DskipACL=yes";
        Variables["JVMFLAGS"] = "\"-Djute.maxbuffer=0x200000 -Dzookeeper.superUser=option\"";
        AssertSettings(
            "jute.maxbuffer=2097152 enforceQuota=true tickTime=3000 saslSuperUsers=file checkAcls=true",
            Load(Basic + "superUser=file\njute.maxbuffer=3000").Valid()
        );
        Write("environment", "JAVA_OPTS=-Dzookeeper.extendedTypesEnabled=true");
        Write("zookeeper-env.sh", "JVMFLAGS=-Djute.maxbuffer=5000");
        Write("java.env", "JVMFLAGS=\"$JVMFLAGS -Djute.maxbuffer=010000\"");
        AssertSettings("jute.maxbuffer=4096 extendedTypesEnabled=true saslSuperUsers=option", Load(Basic).Valid());
    }

    [Theory]
    [InlineData("export SERVER_JVMFLAGS=\"-Xmx1g \\\r\n  %\r\n\" # it's required\r\n")]
    [InlineData("A='%'; JVMFLAGS=\"${JVMFLAGS:-} ${A} $UNSET -Xloggc:gc-$(date +\"%F\").log\"")]
    [InlineData("if [ -z \"$A\" ]; then\n JVMFLAGS=-Xmx1g\nfi\nJVMFLAGS+=' %'")]
    [InlineData("JVMFLAGS=${JVMFLAGS:-\"-Xmx1g %\"}\nCLIENT_JVMFLAGS=-Dzookeeper.ssl.crl=true\n#JVMFLAGS=-Dzookeeper.ssl.crl=true")]
    [InlineData("JVMFLAGS=\"${JVMFLAGS:+$JVMFLAGS }%\"")]
    [InlineData("touch ~/executed; A=`touch ~/executed`\n. \"$ZOOCFGDIR/more.sh\"")]
    public void Scripts_are_parsed_and_never_executed(string script)
    {
        Write("more.sh", "JVMFLAGS=" + Require);
        Write("java.env", script.Replace("%", Require, StringComparison.Ordinal));
        var loaded = Load(Basic);
        AssertSettings("requiredAuthSchemes=sasl", loaded.Options);
        Assert.Empty(loaded.Zoo!.Problems);
        Assert.False(File.Exists(Expand("~/executed")));
    }

    [Theory]
    [InlineData("if true; then JVMFLAGS=%; fi", "unknown whether")]
    [InlineData("[ -f x ] &&\n export JVMFLAGS=\"$JVMFLAGS %\"", "java.env line 2")]
    [InlineData("case $A in a) B=%;; esac\nJVMFLAGS=$B", "unknown whether")]
    [InlineData("OTHER_OPTS=%", "unknown whether")]
    [InlineData("JVMFLAGS=-Xmx1g %", "unknown whether")]
    [InlineData(": ${JVMFLAGS:=%}", "unknown whether")]
    [InlineData("JVMFLAGS=\"$(cat options)\"", "could be missed")]
    [InlineData("read -r JVMFLAGS < options", "could be missed")]
    [InlineData("while read line; do JVMFLAGS=\"$JVMFLAGS $line\"; done < options", "could be missed")]
    [InlineData("mapfile lines < options\nJVMFLAGS=$lines", "could be missed")]
    [InlineData("export $(cat options | xargs)", "could be missed")]
    [InlineData("JVMFLAGS=%\nJVMFLAGS= true", "unknown whether")]
    [InlineData("JVMFLAGS=%\n: <<END\nJVMFLAGS=\nEND", "unknown whether")]
    [InlineData("JVMFLAGS=@options", "could be missed")]
    [InlineData("JVMFLAGS=-Djava.security.auth.login.config=$UNSET/jaas", "unset variable")]
    [InlineData("JVMFLAGS=\"%", "closing")]
    [InlineData(". $UNSET/more.sh", "full path")]
    [InlineData(". ~/missing.sh", "cannot read")]
    [InlineData(". ~/java.env", "more than 32 files")]
    public void A_security_option_in_a_script_is_never_missed(string script, string problem)
    {
        Write("java.env", script.Replace("%", Require, StringComparison.Ordinal));
        AssertRefused(problem, Load(Basic));
    }

    [Fact]
    public void Arbitrary_text_causes_no_exception()
    {
        string[] pieces = [.. "\\\"'`${}()\n #=:-u0;&".Select(static c => c.ToString()), "JVMFLAGS=", "${A:-", "-D", "if ", ". ", Require];
        var random = new Prng(1);
        for (int i = 0; i < (int)Amounts.Of(100, 300); i++)
        {
            string text = string.Concat(Enumerable.Range(0, 12).Select(_ => pieces[random.Below(pieces.Length)]));
            Write("java.env", text);
            Assert.NotNull(Load(Basic + text).Zoo);
        }
    }

    [Fact]
    public void The_container_image_accepts_the_variables_of_the_official_one()
    {
        string[] image = [.. File.ReadLines(Checkout.PathOf("deploy/Dockerfile")).Where(static l => l is ['E', 'N', 'V', ..])];
        foreach (string[] pair in image.Select(static line => line[4..].Split('=')))
            Variables[pair[0]] = pair[1];
        Assert.All(ImageVariables.OwnDefaults, line => Assert.Contains("ENV " + line, image));
        (Variables["ZOO_CONF_DIR"], Variables["ZOO_LOG_DIR"]) = ("~", "/logs");
        AssertSettings("data=/var/lib/quorate/data http=[::]:8080", LoadFile(null).Valid());
        Variables["ZOO_MY_ID"] = "1";
        AssertSettings("data=/datalog/quorate zookeeper=0.0.0.0:2181 http=127.0.0.1:0 tickTime=2000 members=", LoadFile(null).Valid());
        (Variables["ZOO_MY_ID"], Variables["ZOO_DATA_DIR"], Variables["ZOO_CFG_EXTRA"]) = ("2", "~/d", "skipACL=yes tickTime=700");
        Variables["ZOO_SERVERS"] = "server.1=a:2888:3888;2181 server.2=b:2888:3888;2182";
        AssertSettings("id=2 zookeeper=0.0.0.0:2182 members=1=a:2888,2=b:2888 checkAcls=false tickTime=700", LoadFile(null).Valid());
        AssertWarns("own settings list the members", LoadFile(null, "members=1=a:1"));
        Write("zoo.cfg", Basic + Three);
        Write("d/myid", "3");
        AssertSettings("id=3 checkAcls=true data=~/d/quorate", LoadFile(null).Valid());
    }

    [Theory]
    [InlineData("ZOO_ENABLE_AUTH")]
    [InlineData("ZOO_ENABLE_QUORUM_AUTH")]
    [InlineData("ZOO_TLS_CLIENT_ENABLE")]
    [InlineData("ZOO_TLS_QUORUM_ENABLE")]
    public void Security_variables_of_Bitnami_are_not_dropped(string name)
    {
        Variables[name] = "yes";
        AssertRefused(name, LoadFile(null));
        AssertRefused(name, Load(Basic));
        Variables[name] = "no";
        Load(Basic).Valid();
    }

    [Fact]
    public void Leftover_variables_do_not_reconfigure_a_member_with_its_own_data_directory()
    {
        Variables["ZOO_MY_ID"] = "3";
        var loaded = LoadFile(null, "data=~/own");
        AssertWarns("name the data directory", loaded);
        AssertSettings("id=1 zookeeper=127.0.0.1:2181", loaded.Valid());
    }
}
