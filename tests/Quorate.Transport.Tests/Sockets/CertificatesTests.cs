using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Certificates are reloaded once their files stop changing. An unusable file leaves the previous certificate in use.</summary>
[Trait("Platform", "NotWine")]
public sealed class CertificatesTests : IDisposable
{
    private readonly Authority _authority = new();
    private readonly List<string> _lines = [];

    public void Dispose() => _authority.Dispose();

    [Fact]
    public void A_new_certificate_is_loaded_and_an_unusable_one_causes_one_warning()
    {
        string file = _authority.Issue("first", file: "own.pem");
        var certificates = new Certificates(new TlsFiles(file), (_, text) => _lines.Add(text));
        CheckTwice(certificates);
        Assert.Equal("CN=first", certificates.Current.Certificate!.Subject);
        Assert.Empty(_lines);

        File.WriteAllText(file, "-----BEGIN CERTIFICATE-----\n");
        CheckTwice(certificates);
        Assert.Equal("CN=first", certificates.Current.Certificate!.Subject);
        Assert.StartsWith(
            "a new certificate cannot be used, so the previous one stays in use: ",
            Assert.Single(_lines),
            StringComparison.Ordinal
        );

        _authority.Issue("second", file: "own.pem");
        CheckTwice(certificates);
        Assert.Equal("CN=second", certificates.Current.Certificate!.Subject);
        Assert.Equal(2, _lines.Count);

        _authority.Issue("late", days: -2, file: "own.pem");
        CheckTwice(certificates);
        Assert.Equal("CN=second", certificates.Current.Certificate!.Subject);
        Assert.Contains("this certificate expired on ", _lines[2], StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_user_of_a_certificate_logs_only_about_its_authority()
    {
        string file = _authority.Issue("first", file: "own.pem");
        string trusted = _authority.Issue("trusted", file: "trusted.pem");
        var certificates = new Certificates(new TlsFiles(file, Authority: trusted), (_, text) => _lines.Add(text), logsOnlyAuthority: true);

        File.WriteAllText(file, "-----BEGIN CERTIFICATE-----\n");
        CheckTwice(certificates);
        _authority.Issue("second", file: "own.pem");
        CheckTwice(certificates);
        Assert.Empty(_lines);

        File.Delete(trusted);
        CheckTwice(certificates);
        Assert.Contains(trusted, Assert.Single(_lines), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Platform", "Linux")]
    public void An_unusable_file_is_explained_in_one_line()
    {
        string own = _authority.Issue("own"),
            other = _authority.Issue("other"),
            both = _authority.AsPkcs12(own, "right");
        Assert.Equal($"{own}: the key in {other} belongs to another certificate", Refusal(new TlsFiles(own, other)));
        Assert.Equal($"{both}: the file is not in PKCS12 format, or the password is wrong", Refusal(new TlsFiles(both, Password: "wrong")));
        Assert.Equal($"{both}: the file is not in PEM format; if it is a PKCS12 file, specify its password", Refusal(new TlsFiles(both)));
        string java = Path.Join(_authority.Directory, "java.jks");
        File.WriteAllBytes(java, [0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]);
        Assert.Contains("damaged or incomplete", Refusal(new TlsFiles(java, Password: "x")), StringComparison.Ordinal);
        Assert.Contains("damaged or incomplete", Refusal(new TlsFiles("", Authority: java)), StringComparison.Ordinal);
        Assert.NotNull(TlsIdentity.Read(new TlsFiles(both, Password: "right")).Certificate);
    }

    private static string Refusal(TlsFiles files) => Assert.Throws<TlsException>(() => TlsIdentity.Read(files)).Message;

    /// <summary>Checks twice, because a change is applied only when two checks see the same file.</summary>
    private static void CheckTwice(Certificates certificates)
    {
        certificates.CheckForChanges();
        certificates.CheckForChanges();
    }
}
