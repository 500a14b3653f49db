using System.Text.Json.Nodes;

namespace Quorate.Cli.Tests.ZooCfg;

public class ZooCfgCommandTests : ZooCfgFixture
{
    [Fact]
    [Trait("Tier", "Slow")]
    public void Settings_lists_all_problems_hides_secrets_and_writes_nothing()
    {
        Sample("09");
        Write("java.env", "JVMFLAGS='-Djava.security.auth.login.config=~/09.jaas -Dtoken=hunter'");
        string path = Write(
            "zoo.cfg",
            Basic
                + "secureClientPort=2281\nssl.keyStore.location=~/missing.p12\nssl.keyStore.password=hunter\n"
                + "ssl.keyStore.pasword=hunter\nDigestAuthenticationProvider.superDigest=a:hunter\nssl.ocsp=true\naudit.enable=true"
        );
        var text = TestedCommand.Run("settings", "--zoo-cfg", path);
        var json = TestedCommand.Run("settings", "--zoo-cfg", path, "--json");
        var serve = TestedCommand.Run("serve", "--zoo-cfg", path);
        Assert.Equal((2, 2, 2), (text.Code, json.Code, serve.Code));
        Assert.Matches("revocation.*\n.*missing.p12.*\n.*Kerberos", text.Error);
        Assert.DoesNotContain("hunter", $"{text}{json}{serve}", StringComparison.Ordinal);
        Assert.Equal(11, JsonNode.Parse(json.Output)!["lines"]!.AsArray().Count);
        Assert.False(Directory.Exists(Expand("~/d")));
    }

    [Fact]
    public void Settings_reports_that_an_import_is_needed()
    {
        Write("d/version-2/snapshot.0", "");
        Assert.Contains("only with --import", Assert.Single(Serve.SettingFiles.CheckImport(Load(Basic).Valid())), StringComparison.Ordinal);
        Assert.Empty(Serve.SettingFiles.CheckImport(Load(Basic, "import=true").Valid()));
        Assert.False(Directory.Exists(Expand("~/d/quorate")));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public void A_member_starts_from_the_file_and_status_finds_it()
    {
        string path = Write(
            "zoo.cfg",
            "dataDir=~/d\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\naudit.enable=true\ninitLimit=5"
        );
        Assert.Equal(0, TestedCommand.Run("settings", "--zoo-cfg", path).Code);
        using var member = TestedCommand.Start("serve", "--zoo-cfg", path);
        member.WaitForOutput("ready: id=");
        var status = TestedCommand.Run("status", "--servers", member.Output.Split("ready: id=1 zookeeper=")[1].Split(' ')[0]);
        Assert.True(status.Code == 0, status.Error);
        Assert.Equal(2, member.Output.Split("initLimit").Length);
        Assert.True(File.Exists(Expand("~/d/quorate/audit.log")));
        Assert.Contains("did not import", TestedCommand.Run("settings", "--zoo-cfg", path, "--import").Error, StringComparison.Ordinal);
        member.Signal(ChildProcess.SigTerm);
        Assert.Equal(0, member.WaitForExitCode());
    }
}
