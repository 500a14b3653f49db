using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Quorate.Wire.Tls;

namespace Quorate.Cli.Http;

/// <summary>
/// Terminates TLS in front of Kestrel with the member's current certificate. Kestrel's own TLS support requires a host. The caller checks
/// the certificate files for changes.
/// </summary>
internal sealed class HttpTls(Certificates certificates)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>Wraps a connection in TLS. A failed handshake closes the connection without a log entry.</summary>
    public ConnectionDelegate Wrap(ConnectionDelegate next) =>
        async connection =>
        {
            var plain = connection.Transport;
            using var timeout = new CancellationTokenSource(s_timeout);
            SslStream stream;
            try
            {
                stream = await TlsHandshake
                    .AcceptAsync(new DuplexPipeStream(plain), certificates, ClientCertificatePolicy.None, timeout.Token)
                    .ConfigureAwait(false);
            }
            catch (TlsException)
            {
                return;
            }
            await using var closing = stream.ConfigureAwait(false);
            connection.Features.Set<ITlsConnectionFeature>(new HttpsFeature());
            connection.Transport = new DuplexPipe(PipeReader.Create(stream), PipeWriter.Create(stream));
            try
            {
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                connection.Transport = plain;
            }
        };

    /// <summary>Marks requests as HTTPS. Client certificates are not requested.</summary>
    private sealed class HttpsFeature : ITlsConnectionFeature
    {
        public X509Certificate2? ClientCertificate { get; set; }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>Adapts a duplex pipe to the stream that TLS requires.</summary>
    private sealed class DuplexPipeStream(IDuplexPipe pipes) : Stream
    {
        private readonly Stream _in = pipes.Input.AsStream(leaveOpen: true);
        private readonly Stream _out = pipes.Output.AsStream(leaveOpen: true);

        public override bool CanRead => true;
        public override bool CanWrite => true;
        public override bool CanSeek => false;
        public override long Length => throw new NotSupportedException();
        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count) => _in.Read(buffer, offset, count);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _in.ReadAsync(buffer, cancellationToken);

        public override void Write(byte[] buffer, int offset, int count) => _out.Write(buffer, offset, count);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            _out.WriteAsync(buffer, cancellationToken);

        public override void Flush() => _out.Flush();

        public override Task FlushAsync(CancellationToken cancellationToken) => _out.FlushAsync(cancellationToken);

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
