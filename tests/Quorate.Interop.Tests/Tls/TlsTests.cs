namespace Quorate.Interop.Tests.Tls;

/// <summary>
/// Connects ZooKeeper's Java client and kazoo over TLS with certificates from <c>openssl</c>, and checks that invalid certificates are
/// refused with a reason.
/// </summary>
public sealed class TlsTests : IDisposable
{
    private static readonly string s_make = $$"""
        set -e
        new="openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
        for a in ours foreign; do $new -x509 -days 9 -subj "/CN=Authority" -keyout $a.key -out $a.pem; done
        give() {
            $new -subj "/CN=$1" -keyout $1.key -out $1.csr
            echo "subjectAltName=IP:127.0.0.1" > $1.ext
            openssl x509 -req -in $1.csr -CA $2.pem -CAkey $2.key -CAcreateserial -days $3 -extfile $1.ext -out $1.pem
        }
        give member ours 9; give client ours 9; give expired ours -1; give stranger foreign 9
        openssl pkcs12 -export -in client.pem -inkey client.key -passout pass:secret1 -out client.p12
        {{Java.Keytool}} -importcert -noprompt -alias ours -file ours.pem -keystore trust.p12 -storetype PKCS12 -storepass secret1
        """;

    private readonly string _directory = Scratch.NewDirectory("tls");

    public void Dispose() => Directory.Delete(_directory, true);

    [NeedsFact(Needs.CommandLineJava | Needs.Kazoo)]
    public void Java_and_kazoo_are_served_over_TLS_and_wrong_certificates_are_refused_with_a_reason()
    {
        var (made, _, why) = ChildProcess.Run(["/bin/bash", "-c", $"cd {_directory}\n{s_make}"]);
        Assert.True(made == 0, why);

        string secure = $"127.0.0.1:{Ports.Free()}";
        var setting = new ClusterOptions
        {
            Arguments =
            [
                "--storage",
                "memory",
                "--secure-client-port",
                secure,
                "--tls-certificate",
                In("member.pem"),
                "--tls-key",
                In("member.key"),
                "--tls-authority",
                In("ours.pem"),
            ],
        };
        using var cluster = ProcessCluster.Start(1, setting);
        var member = cluster[0];

        var (_, printed, more) = ChildProcess.Run([
            .. Java.Command(Java.ZooKeeper38),
            "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            "-Dzookeeper.client.secure=true",
            "-Dzookeeper.ssl.keyStore.location=" + In("client.p12"),
            "-Dzookeeper.ssl.keyStore.password=secret1",
            "-Dzookeeper.ssl.trustStore.location=" + In("trust.p12"),
            "-Dzookeeper.ssl.trustStore.password=secret1",
            "org.apache.zookeeper.ZooKeeperMain",
            "-server",
            secure,
            "create",
            "/over-tls",
            "x",
        ]);
        Assert.Contains("Created /over-tls", printed + more, StringComparison.Ordinal);

        foreach (string name in new[] { "pipelined_tls.py", "pipelining.py" })
        {
            string script = Path.Combine(AppContext.BaseDirectory, "Kazoo", "scripts", name);
            var kazoo = ChildProcess.Run([Prerequisites.Python, "-B", script, secure, In("ours.pem"), In("client.pem"), In("client.key")]);
            Assert.True(kazoo is { Code: 0, Output: "OK\n" }, kazoo.Error);
        }

        Refused("expired", "the peer's certificate expired on ");
        Refused("stranger", "the peer's certificate was issued by an untrusted CA");

        void Refused(string who, string reason)
        {
            string own = $"-cert {In(who)}.pem -key {In(who)}.key -CAfile {In("ours.pem")}";
            string ask = $"echo ruok | timeout 5 openssl s_client -connect {secure} {own} -quiet";
            ChildProcess.Run(["/bin/bash", "-c", ask]);
            member.Process.WaitForOutput("was refused: " + reason);
        }
    }

    private string In(string name) => Path.Combine(_directory, name);
}
