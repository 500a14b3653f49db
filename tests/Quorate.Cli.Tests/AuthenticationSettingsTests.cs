using Quorate.Cli.Serve;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Primitives.Tree;
using Quorate.Transport.Sockets;
using Quorate.Typed;
using Quorate.Wire;

namespace Quorate.Cli.Tests;

/// <summary>Tests JAAS files, certificate subjects, and the settings for ZooKeeper's authentication.</summary>
public sealed class AuthenticationSettingsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("\ufeffServer {\r\n a.B required\r\n user_a-7.x=\"b;//c\" // user_no=x\r\n user_é=plain;\r\n};", "a-7.x=b;//c é=plain")]
    [InlineData("""/* Server { */ Server{PlainLoginModule Required username="u" password="p" "user_a@b"="\"\\\101\q";};""", "a@b=\"\\Aq")]
    [InlineData("""Server { A optional user_a=old; B required user_a="${pw}$x${{pw}}${" user_super=old; };""", "a=1$x${{pw}}${ super=new")]
    [InlineData("""Client { Krb5LoginModule required keyTab="${user.home}" user_a=b; };""", null)]
    [InlineData("", null)]
    public void A_JAAS_file_is_read_as_in_Java(string content, string? expected)
    {
        File.WriteAllText(_file, content);
        var properties = new Dictionary<string, string> { ["pw"] = "1" };
        var users = JaasFile.UsersOf(
            new()
            {
                JaasFile = _file,
                SaslSuperPassword = "new",
                JavaProperties = properties,
            }
        );
        Assert.Equal(expected, users is null ? null : string.Join(' ', users.Select(static u => $"{u.Key}={u.Value}")));
        for (int length = 0; length < content.Length; length++)
            Assert.True(Record.Exception(() => new JaasParser(content[..length]).Parse()) is null or FormatException);
    }

    [Theory]
    [InlineData("Server { com.sun.security.auth.module.Krb5LoginModule required; };", "configures Kerberos")]
    [InlineData("Server { A required\r\n user_a=\"hunter\"\r\n};", "line 3: expected an option, or ';'")]
    [InlineData("Server { A required user_a='hunter'; };", "a value in double quotes")]
    [InlineData("Server { A required user_a=\"${hunter}\"; };", "user_a refers to a Java property")]
    [InlineData("Server {}; Server {};", "not used yet")]
    [InlineData("Client { A required; };", "SASL is required, but there are no users", "requiredAuthSchemes=sasl")]
    [InlineData("", "it must list sasl", "requiredAuthSchemes=kerberos")]
    [InlineData("", "it must list sasl", "requiredAuthSchemes=,")]
    [InlineData("", "set x509=true", "requiredAuthSchemes=x509")]
    [InlineData("", "digestAlgorithm: 'MD2'", "digestAlgorithm=MD2")]
    [InlineData("", "serves only HTTP", "protocol=caspaxos")]
    [InlineData("", "Byzantine", "protocol=pbft", "keys=k", "saslSuperUsers=a")]
    [InlineData("", "jaasFile: missing.jaas", "jaasFile=missing.jaas")]
    public void A_setting_that_cannot_be_honored_stops_the_start(string content, string expected, params string[] sets)
    {
        File.WriteAllText(_file, content);
        var error = Assert.Throws<CommandException>(() =>
            SettingFiles.Check(ServeSettings.Read(null, [], ["jaasFile=" + _file, .. sets], []))
        );
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0c022020", "CN=\\ \\ ")]
    [InlineData("0c026100", "CN=a\\00")]
    [InlineData("0c0261ff", "CN=#0c0261ff")]
    [InlineData("1e0200e9", "CN=é")]
    [InlineData("12023132", "CN=#12023132")]
    [InlineData("0c036162", "")]
    public void Unusual_subjects_have_distinct_names(string value, string expected) =>
        Assert.Equal(expected, SubjectName.Format(Convert.FromHexString("300d310b30090603550403" + value)));

    [Fact]
    public void A_zoo_cfg_closes_HTTP_and_every_administrative_operation()
    {
        var options = ServeSettings.Defaults;
        Assert.True(AuthenticationSettings.IsHttpOpen(options));
        options.Compatibility.DataDir = "zookeeper";
        Assert.False(AuthenticationSettings.IsHttpOpen(options));
        var tree = new DataTree();
        var rules = new AnonymousRules(AuthenticationSettings.AnonymousAccessOf(options), false, tree, static _ => LoginResult.Rejected);
        foreach (var row in OperationTable.All)
        {
            bool administers = row.Permission is Permission.Manage or Permission.Administer or Permission.AdministerAndReadAll;
            Assert.Equal(administers, rules.RefuseRequest(new ClientRequest(row)) is not null);
        }
        tree.BeginRestore();
        Assert.Null(rules.RefuseConnection());
    }
}
