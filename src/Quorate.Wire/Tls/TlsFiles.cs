namespace Quorate.Wire.Tls;

/// <summary>Where a certificate stands, and whom it believes. Every path may be empty.</summary>
/// <param name="Certificate">PEM (the own certificate first, those between it and the authority behind it) or PKCS12.</param>
/// <param name="Key">PEM; empty: it stands in the certificate's file.</param>
/// <param name="Password">Of the key, or of the PKCS12 file.</param>
/// <param name="Authority">Certificates of authorities, PEM or PKCS12; empty: those that the system knows.</param>
/// <param name="AuthorityPassword">Of a PKCS12 file of authorities.</param>
internal sealed record TlsFiles(string Certificate, string Key = "", string Password = "", string Authority = "",
    string AuthorityPassword = "")
{
    /// <summary>The files that there are.</summary>
    public IEnumerable<string> Paths => new[] { Certificate, Key, Authority }.Where(static p => p.Length > 0);
}

/// <summary>A certificate, a key or an authority cannot be used. One line that names the file and says what to do.</summary>
internal sealed class TlsException(string message, Exception? inner = null) : Exception(message, inner);
