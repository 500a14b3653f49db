namespace Quorate.Contract.Tests.Operations;

/// <summary>A member with TLS, users and an audit log, set up as docs/run/security.md describes.</summary>
public sealed class SecuredMember : IDisposable
{
    public const string Password = "correct;horse";

    private readonly ProcessCluster _cluster;

    public SecuredMember()
    {
        Users = Path.Combine(Authority.Directory, "users");
        AuditLog = Path.Combine(Authority.Directory, "audit.json");
        string secret = QuickSecret.Of(Password);
        File.WriteAllLines(Users, [$"billing {secret} read=* write=orders/ hold=billing-", $"writer {secret} write=orders/ manage=team-"]);
        AddUser("machine7 --certificate --read settings");
        _cluster = Procedures.StartCluster(
            1,
            $"secureClientPort={SecurePort}",
            $"tlsCertificate={Authority.Issue("member")}",
            $"tlsAuthority={Authority.File}",
            $"users={Users}",
            $"auditLog={AuditLog}"
        );
    }

    internal Authority Authority { get; } = new();
    internal ClusterMember Member => _cluster[0];
    internal int SecurePort { get; } = Ports.Free();
    internal string Users { get; }
    internal string AuditLog { get; }

    /// <summary>Runs <c>user add</c>, which reads the password from its standard input.</summary>
    internal void AddUser(string arguments, string password = Password)
    {
        string[] add = [TestedCommand.Path, "user", "add", .. arguments.Split(' '), "--file", Users];
        var (code, _, error) = ChildProcess.Run(["/bin/sh", "-c", "echo \"$0\" | \"$@\"", password, .. add]);
        Assert.True(code == 0, error);
    }

    /// <summary>Creates a client of the TLS port that shows a certificate with this common name. The caller disposes it.</summary>
    internal QuorateClient Connect(string? user, string password = Password, string commonName = "client") =>
        QuorateClient.Create(
            $"127.0.0.1:{SecurePort};tls=true;tlsAuthority={Authority.File};sessionTimeout=00:01:00"
                + $";tlsCertificate={Authority.Issue(commonName, file: Guid.NewGuid() + ".pem")}"
                + (user is null ? "" : $";user={user};password=\"{password}\"")
        );

    public void Dispose()
    {
        _cluster.Dispose();
        Authority.Dispose();
    }
}
