using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Quorate.Wire.Tls;

namespace Quorate.Tests.Security;

/// <summary>Validates certificates without a handshake. That keeps the work on one thread, where a planted bug applies.</summary>
public sealed class CertificateChainTests
{
    [Fact]
    public void Only_a_chain_through_a_listed_authority_is_trusted()
    {
        using var root = new Authority("Root");
        using var members = new Authority("Members", root);
        using var clients = new Authority("Clients", root);
        var identity = TlsIdentity.Read(new TlsFiles(members.Issue("own"), Authority: members.File));
        Assert.Null(Validate(members, identity));
        Assert.NotNull(Validate(clients, identity));
        Assert.NotNull(Validate(root, identity));
    }

    private static string? Validate(Authority issuer, TlsIdentity identity)
    {
        using var presented = X509Certificate2.CreateFromPem(File.ReadAllText(issuer.Issue("other")));
        using var chain = new X509Chain { ChainPolicy = identity.Policy() };
        chain.ChainPolicy.ExtraStore.ImportFromPemFile(issuer.File);
        var errors = chain.Build(presented) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return TlsTrust.Validate(errors, presented, chain, "", identity);
    }
}
