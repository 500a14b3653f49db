using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>Decides how the connections of one port are secured, and performs their handshakes (secret.md §4, §6).</summary>
internal sealed class PortHandshakes(Certificates certificates, ClientCertificatePolicy asked)
{
    private const int PrefixBytes = 4;

    /// <summary>Gets the member certificates for peers that do not have the secret yet, or null.</summary>
    public Certificates? Former { get; init; }

    /// <summary>Gets whether callers may omit TLS, and whether a peer without TLS is dialed in plaintext.</summary>
    public bool AllowsPlaintext { get; init; }

    /// <summary>Gets the function that turns the first bytes of a refused plaintext caller into a response for it, or null.</summary>
    public Func<byte[], byte[]>? PlaintextRefusal { get; init; }

    /// <summary>Returns the stream, and the caller's certificate if its names count. A failure closes the socket.</summary>
    public async Task<(Stream Stream, X509Certificate2? Caller)> AcceptAsync(Socket socket, IPAddress from, CancellationToken timeout)
    {
        byte[] first = await TlsHandshake.PeekAsync(socket, PrefixBytes, timeout).ConfigureAwait(false);
        var plain = new NetworkStream(socket, ownsSocket: true);
        if (AllowsPlaintext && !BeginsTls(first))
            return (plain, null);
        if (first[0] != TlsHandshake.HandshakeRecordType)
        {
            await RefuseAsync(plain, first).ConfigureAwait(false);
            throw new TlsException(certificates.Current.Endorsers.Count > 0 ? TlsErrors.NoSecret : TlsErrors.Plaintext);
        }
        var stream = await TlsHandshake.AcceptAsync(plain, IdentityFor, asked, timeout).ConfigureAwait(false);
        var identity = IdentityFor(stream.TargetHostName);
        if (identity.Rules.ChecksClientName)
            await HostVerifier.VerifyAsync(stream, from, null, identity.Rules, timeout).ConfigureAwait(false);
        return (stream, identity.Endorsers.Count > 0 ? null : stream.RemoteCertificate as X509Certificate2);
    }

    /// <summary>Connects to a peer. If it does not have the secret yet, a second connection uses what the settings still allow.</summary>
    public async Task<Stream> ConnectAsync(string host, IPEndPoint endPoint, CancellationToken timeout)
    {
        try
        {
            return await ConnectAsync(host, endPoint, certificates.Current, timeout).ConfigureAwait(false);
        }
        catch (TlsException failure)
            when (Former is null ? AllowsPlaintext && failure.MayBePlaintextPort : !timeout.IsCancellationRequested)
        {
            return await ConnectAsync(host, endPoint, Former?.Current, timeout).ConfigureAwait(false);
        }
    }

    private static async Task<Stream> ConnectAsync(string host, IPEndPoint endPoint, TlsIdentity? identity, CancellationToken timeout)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(endPoint, timeout).ConfigureAwait(false);
            if (identity is null)
                return new NetworkStream(socket, ownsSocket: true);
            var stream = await TlsHandshake.ConnectAsync(socket, host, identity, timeout).ConfigureAwait(false);
            string? name = IPAddress.TryParse(host, out _) ? null : host;
            if (identity.Rules.ServerName == ServerNameCheck.HostOrAddress)
                await HostVerifier.VerifyAsync(stream, endPoint.Address, name, identity.Rules, timeout).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A member's first frame begins with its length, which can match two bytes of a TLS record, but not three.</summary>
    private static bool BeginsTls(byte[] first) => first is [TlsHandshake.HandshakeRecordType, .. [] or [3] or [3, > 0, ..]];

    private TlsIdentity IdentityFor(string serverName) =>
        (serverName == Endorsements.ServerName ? certificates : Former ?? certificates).Current;

    /// <summary>Reads what has arrived, because closing with unread data resets the connection, which may discard the response.</summary>
    private async Task RefuseAsync(NetworkStream plain, byte[] first)
    {
        await using var closing = plain.ConfigureAwait(false);
        if (PlaintextRefusal is null)
            return;
        _ = await plain.ReadAsync(new byte[4096]).ConfigureAwait(false);
        await plain.WriteAsync(PlaintextRefusal(first)).ConfigureAwait(false);
    }
}
