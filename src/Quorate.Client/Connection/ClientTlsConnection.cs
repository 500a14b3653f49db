using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Quorate.Wire.Tls;

namespace Quorate.Client;

/// <summary>
/// TLS of one connection. It never uses the thread pool, whose threads may all be waiting for the client. The handshake runs on another
/// thread, because checking a certificate can block. The client's thread encrypts and decrypts everything after it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Close disposes the streams.")]
internal sealed class ClientTlsConnection(SslClientAuthenticationOptions options, Action<Action> post)
{
    // What a read or write returns instead of a number of bytes.
    public const int WouldBlock = -1;
    public const int Failed = -2;

    private const int MaxWrittenBytes = 64 * 1024;
    private Socket? _handshaking;
    private TlsTransport? _transport;
    private SslStream? _stream;
    private ValueTask<int>? _reading;
    private string? _failure;
    private bool _hasReceived;

    /// <summary>Gets whether the last handshake has failed, and the same address should be tried in plaintext.</summary>
    public bool FallsBack { get; private set; }

    public bool HasUnsent => _transport is { HasUnsent: true };

    /// <summary>Gets why there is nothing more to read.</summary>
    public string FailureText =>
        _failure is not null ? "TLS: " + _failure
        : _hasReceived ? "the member closed the connection"
        : "TLS: the member closed the connection right after the handshake; it may require a trusted client certificate";

    /// <summary>
    /// Takes over a connected socket. <paramref name="onEnded"/> gets it back on the client's thread, with the reason for a failure or
    /// null.
    /// </summary>
    public void StartHandshake(Socket socket, string address, Action<Socket, string?> onEnded)
    {
        _handshaking = socket;
        string host = address[..address.LastIndexOf(':')].Trim('[', ']');
        BackgroundStep.Start(() => RunHandshake(socket, host, onEnded));
    }

    /// <summary>Decrypts what has arrived. After <see cref="WouldBlock"/>, the next call must pass the same buffer.</summary>
    /// <returns>The number of bytes, 0 at the end of the stream, <see cref="WouldBlock"/> or <see cref="Failed"/>.</returns>
    [SuppressMessage("Reliability", "CA2012", Justification = "The pending read is kept, and consumed once.")]
    public int Read(byte[] into)
    {
        try
        {
            if (_reading is null)
                _reading = _stream!.ReadAsync(into.AsMemory());
            else
                _transport!.ResumeRead();
            if (_reading is not { IsCompleted: true } read)
                return WouldBlock;
            _reading = null;
            int count = read.Result;
            _hasReceived |= count > 0;
            return count;
        }
        catch (Exception broken) when (broken is IOException or AuthenticationException or InvalidOperationException)
        {
            _failure = TlsErrors.Of(broken);
            return Failed;
        }
    }

    /// <summary>Encrypts and sends as much as the socket takes.</summary>
    /// <returns><see langword="false"/> if the connection has failed.</returns>
    public bool TrySend(ByteWriter output)
    {
        try
        {
            while (_transport!.TrySend() && Math.Min(output.Length, MaxWrittenBytes) is > 0 and var count)
            {
                _stream!.Write(output.Written[..count]);
                output.Consume(count);
            }
            return true;
        }
        catch (Exception broken) when (broken is IOException or AuthenticationException or InvalidOperationException)
        {
            _failure = TlsErrors.Of(broken);
            return false;
        }
    }

    /// <summary>Ends the handshake, or releases the stream.</summary>
    public void Close()
    {
        _handshaking?.Dispose();
        _stream?.Dispose();
        _handshaking = null;
        _transport = null;
        _stream = null;
        _reading = null;
    }

    private void RunHandshake(Socket socket, string host, Action<Socket, string?> onEnded)
    {
        var transport = new TlsTransport(socket);
        SslStream? stream = null;
        string? failure = null;
        bool fallsBack = false;
        try
        {
            stream = TlsHandshake.ConnectAsync(transport, host, options, CancellationToken.None).GetAwaiter().GetResult();
            transport.IsHandshaking = false;
        }
        catch (Exception refused)
        {
            failure = "TLS: " + refused.Message;
            fallsBack = ClientStreams.FallsBack(options, refused);
        }
        post(() =>
        {
            if (_handshaking != socket)
            {
                stream?.Dispose();
                return;
            }
            _handshaking = null;
            _transport = transport;
            _stream = stream;
            _hasReceived = false;
            FallsBack = fallsBack;
            onEnded(socket, failure);
        });
    }
}
