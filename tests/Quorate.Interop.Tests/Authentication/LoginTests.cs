using System.Net;

namespace Quorate.Interop.Tests.Authentication;

/// <summary>Real clients log in by SASL and with certificates, and the other interfaces do not bypass that (access.md §6, §7).</summary>
public sealed class LoginTests : IDisposable
{
    private const string Module = "org.apache.zookeeper.server.auth.DigestLoginModule required";

    private const string Jaas = $$"""
        Server { {{Module}} user_bob="a;\"b" user_root=top user_jürgen="pa\337" user_李="paß"; };
        Bob { {{Module}} username=bob password="a;\"b"; };
        Root { {{Module}} username=root password=top; };
        Latin { {{Module}} username=jürgen password="pa\337"; };
        Wide { {{Module}} username=李 password="paß"; };
        Wrong { {{Module}} username=bob password=top; };
        Unknown { {{Module}} username=eve password=top; };
        """;

    private const string Certificates = """
        new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -utf8 -multivalue-rdn"
        $new -subj /CN=Authority -keyout ca.key -out ca.pem
        new="$new -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:false -addext subjectAltName=IP:127.0.0.1"
        $new -subj /CN=member -keyout member.key -out member.pem
        $new -keyout client.key -out client.pem \
            -subj '/DC=org/C=DE/ST=  a b  /L=Köln 李/street=#1/O=My, "Inc" <a=b>;\+\\/OU=longer+UID=u+CN=c/serialNumber=7/emailAddress=x@y.z'
        openssl pkcs12 -export -in client.pem -inkey client.key -passout pass:secret -out client.p12
        """;

    private readonly string _directory = Scratch.NewDirectory();

    public static TheoryData<string> Protocols => Amounts.Full ? ["raft", "totem"] : ["raft"];

    public LoginTests() => File.WriteAllText(In("users.jaas"), Jaas);

    public void Dispose() => Directory.Delete(_directory, true);

    [NeedsFact(Needs.CommandLineJava), Trait("Tier", "Full")]
    public async Task Java_logs_in_where_authentication_is_required_and_the_record_replays()
    {
        string secure = $"127.0.0.1:{Ports.Free()}";
        string[] settings = ["x509=true", "requiredAuthSchemes=sasl,x509", "saslSuperUsers=root", "auditLog=" + In("audit")];
        using var cluster = ProcessCluster.Start(1, With([.. Tls(secure), .. settings, "httpChanges=anyone"]) with { Record = true });
        var member = cluster[0];
        Expect("OK", [.. Java.Command(Java.ZooKeeper38), Script("Logins.java"), _directory, member.Address, secure]);
        Expect("quorate user add", TestedCommand.Path, "map", "get", "m", "k", "--servers", member.Address);
        Expect("quorate user add", TestedCommand.Path, "backup", In("backup"), "--servers", member.Address);
        Shell($"{TestedCommand.Path} status --servers {member.Address}");

        using var http = new HttpClient();
        var sessions = new Uri($"http://{member.HttpAddress}/api/sessions");
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync(sessions)).StatusCode);
        http.DefaultRequestHeaders.Add("Quorate-Key", (await File.ReadAllTextAsync(Path.Combine(member.Data, "operator.key"))).Trim());
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(sessions)).StatusCode);

        member.Stop();
        Assert.Contains("the user eve does not exist", await File.ReadAllTextAsync(In("audit")), StringComparison.Ordinal);
        Shell($"{TestedCommand.Managed} replay {member.RecordDirectory}");
    }

    [NeedsTheory(Needs.KazooSasl)]
    [MemberData(nameof(Protocols))]
    public void Kazoo_logs_in_at_a_new_cluster_that_lacks_a_member(string protocol) => LogInWithoutOneMember(protocol, 3);

    internal void LogInWithoutOneMember(string protocol, int members)
    {
        using var cluster = ProcessCluster.Create(members, With($"formWithQuorum={protocol != "pbft"}") with { Protocol = protocol });
        var running = cluster.Members.SkipLast(1).ToList();
        foreach (var member in running)
            member.Start();
        foreach (var member in running)
            member.WaitUntilServing(120);
        Kazoo("passwords", string.Join(',', running.Select(static m => m.Address)));
    }

    [NeedsFact(Needs.Kazoo)]
    public void Administration_needs_a_login_and_so_does_data_if_the_root_is_closed()
    {
        using var cluster = ProcessCluster.Start(1, With());
        var member = cluster[0];
        string[] put = [TestedCommand.Path, "map", "put", "m", "k", "v", "--servers", member.Address];
        string[] backup = [TestedCommand.Path, "backup", In("backup"), "--servers", member.Address];
        Shell(string.Join(' ', put));
        Expect("administration requires a login", backup);
        Expect("the password is wrong", ["/usr/bin/env", "QUORATE_PASSWORD=guess", .. backup, "--user", "(http)"]);
        Kazoo("close_root", member.Address);
        Expect("the ACL of the root znode", put);

        member.Stop();
        Shell(
            $"for u in admin anyone; do echo pw | {TestedCommand.Path} user add $u --file users --read '*' --write '*' --manage '*'; done"
        );
        member.Arguments = ["--users", In("users")];
        member.Start();
        member.WaitUntilServing();
        Expect("administration requires a login", backup);
        Shell($"{string.Join(' ', put)}; QUORATE_PASSWORD=pw {string.Join(' ', backup)} --user admin");
    }

    [NeedsFact(Needs.Kazoo)]
    public void A_certificate_is_no_identity_by_default_and_the_ACL_settings_apply()
    {
        string secure = $"127.0.0.1:{Ports.Free()}";
        using var cluster = ProcessCluster.Start(1, With([.. Tls(secure), "checkAcls=false", "digestAlgorithm=SHA-256"]));
        Kazoo("without_x509_and_acls", secure);
    }

    private string[] Tls(string address)
    {
        Shell(Certificates);
        return
        [
            "secureClientPort=" + address,
            "tlsCertificate=" + In("member.pem"),
            "tlsKey=" + In("member.key"),
            "tlsAuthority=" + In("ca.pem"),
        ];
    }

    private ClusterOptions With(params string[] settings) => new() { Settings = [.. settings, "jaasFile=" + In("users.jaas")] };

    private void Kazoo(string function, string servers) =>
        Expect("OK", Prerequisites.Python, Script("logins.py"), function, servers, _directory);

    private void Shell(string script) => Expect("OK", "/bin/bash", "-ec", $"cd {_directory}\n{script}\necho OK");

    /// <summary>Runs a command, which must succeed if the expected text is OK, and must fail otherwise.</summary>
    private void Expect(string text, params string[] command)
    {
        var (code, output, error) = ChildProcess.Run(command, 120);
        Assert.True((code == 0) == (text == "OK") && (output + error).Contains(text, StringComparison.Ordinal), output + error);
    }

    private static string Script(string name) => Path.Combine(AppContext.BaseDirectory, "Authentication", name);

    private string In(string name) => Path.Combine(_directory, name);
}
