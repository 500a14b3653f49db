using Quorate.Hosting;

namespace Quorate.Client.Tests.Support;

/// <summary>Starts members that have a TLS port and optionally a users file.</summary>
internal static class SecureMember
{
    /// <summary>The secret of the password "right" in a users file. It has few rounds, so that a login is fast.</summary>
    public static readonly string Secret = QuickSecret.Of("right");

    /// <summary>Starts one member in memory, with a plain port and with a TLS port that requires a certificate of the authority.</summary>
    public static Task<EmbeddedCluster> StartAsync(Authority authority, Action<QuorateOptions>? configure = null) =>
        EmbeddedCluster.StartAsync(1, options =>
        {
            (options.Storage, options.SecureClientPort) = ("memory", "0");
            (options.TlsCertificate, options.TlsAuthority) = (authority.Issue("member"), authority.File);
            configure?.Invoke(options);
        });
}
