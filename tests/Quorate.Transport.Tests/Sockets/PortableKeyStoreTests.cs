using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Loads RSA keys on every system.</summary>
public sealed class PortableKeyStoreTests
{
    [Fact]
    public void The_key_of_a_PKCS12_store_can_be_presented() => AssertHasKey("chain.p12");

    /// <summary>Wine cannot export a key, which this format needs on Windows.</summary>
    [Fact]
    [Trait("Platform", "NotWine")]
    public void The_key_of_a_JKS_store_can_be_presented() => AssertHasKey("first.jks");

    private static void AssertHasKey(string store)
    {
        var identity = TlsIdentity.Read(new TlsFiles(Path.Join(AppContext.BaseDirectory, "KeyStores", store), Password: "secret"));

        Assert.True(identity.Context!.TargetCertificate.HasPrivateKey);
    }
}
