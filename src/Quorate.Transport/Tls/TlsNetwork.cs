using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>
/// An <see cref="INetwork"/> that adds TLS. Accepting, dialing and handshakes run on tasks, and the event loop receives only established
/// connections, so failed handshakes cost it nothing.
/// </summary>
internal sealed class TlsNetwork(SocketNetwork network, PortHandshakes handshakes, HandshakeFailureLog notes) : INetwork
{
    /// <summary>The maximum number of concurrent handshakes. Each takes a few milliseconds of processor time.</summary>
    internal const int MaxPendingHandshakes = 256;
    private const int HandshakeTimeoutMillis = 5_000;
    private const int PauseMillis = 100;

    public TlsNetwork(SocketNetwork network, Certificates certificates, ClientCertificatePolicy asked, HandshakeFailureLog notes)
        : this(network, new PortHandshakes(certificates, asked), notes) { }

    /// <summary>Gets whether listening at the bound address of a plaintext listener adds TLS to that port.</summary>
    public bool SharesPorts { get; init; }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        if (SharesPorts && network.ListenerAt(address) is { } plain)
        {
            Share(plain, accept);
            return address;
        }
        var socket = Endpoints.Listen(address);
        network.Tap?.Listening(accept);
        var side = network.Secure;
        side.End.Register(() => Endpoints.StopListening(socket));
        _ = Task.Run(() => AcceptAllAsync(socket, accept, side));
        return Endpoints.Text(socket.LocalEndPoint);
    }

    public Connection Connect(string address, IConnectionOwner owner)
    {
        var (host, port) = Endpoints.Split(address);
        var connection = network.Secure.NewConnection(notes, "");
        network.BeginDial(connection, owner);
        _ = Task.Run(() => DialAsync(host, port, connection));
        return connection;
    }

    public void FlushPeers() => network.FlushPeers();

    /// <summary>
    /// Takes over the connections of a plaintext listener that begin with a TLS record. Until its first byte arrives, a connection is an
    /// ordinary one, so the owner's limits and timeout apply to it, and it occupies no place for a handshake.
    /// </summary>
    private void Share(SocketListener plain, Func<Connection, IConnectionOwner?> accept)
    {
        network.Tap?.Listening(accept);
        var side = network.Secure;
        var places = new SemaphoreSlim(MaxPendingHandshakes);
        plain.RequiresTls = handshakes.PlaintextRefusal is not null;
        plain.BeginTls = (socket, from) =>
        {
            if (places.Wait(0))
            {
                _ = Task.Run(() => HandshakeAsync(socket, accept, side, places));
                return;
            }
            socket.Dispose();
            notes.Log(from, $"{MaxPendingHandshakes} other handshakes are in progress");
        };
    }

    private async Task AcceptAllAsync(Socket listener, Func<Connection, IConnectionOwner?> accept, TlsPollSet side)
    {
        var places = new SemaphoreSlim(MaxPendingHandshakes);
        while (!side.End.IsCancellationRequested)
        {
            await places.WaitAsync().ConfigureAwait(false);
            try
            {
                var socket = await Acceptor.AcceptAsync(listener, side.End).ConfigureAwait(false);
                _ = Task.Run(() => HandshakeAsync(socket, accept, side, places));
                continue;
            }
            catch (SocketException failed) when (!side.End.IsCancellationRequested)
            {
                notes.Log("", "cannot accept connections: " + failed.Message);
                await Task.Delay(PauseMillis).ConfigureAwait(false);
            }
            catch (Exception over) when (over is OperationCanceledException or ObjectDisposedException or SocketException)
            {
                return; // the network ended
            }
            places.Release();
        }
    }

    private async Task HandshakeAsync(Socket socket, Func<Connection, IConnectionOwner?> accept, TlsPollSet side, SemaphoreSlim places)
    {
        string from = "";
        try
        {
            var peer = socket.RemoteEndPoint as IPEndPoint ?? throw new SocketException((int)SocketError.NotConnected);
            from = Endpoints.Text(peer);
            // The socket inherits nonblocking mode from the listener, but NetworkStream needs a blocking one.
            socket.Blocking = true;
            socket.NoDelay = true;
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(side.End);
            timeout.CancelAfter(HandshakeTimeoutMillis);
            var (stream, caller) = await handshakes.AcceptAsync(socket, peer.Address, timeout.Token).ConfigureAwait(false);
            string shown = caller?.GetNameInfo(X509NameType.SimpleName, forIssuer: false) ?? "";
            string subject = caller is null ? "" : SubjectName.Format(caller.SubjectName.RawData);
            network.Post(() =>
            {
                var connection = side.NewConnection(notes, from, shown);
                connection.Subject = subject;
                connection.Opened(stream);
                network.Accepted(connection, accept);
            });
        }
        catch (TlsException refused)
        {
            // Port probes connect and disconnect without sending anything, so they are logged only at debug level.
            if (!side.End.IsCancellationRequested)
                notes.Log(from, refused.Message, refused.Kind == CloseKind.Closed ? 0 : 2);
        }
        catch (Exception gone) when (gone is SocketException or IOException)
        {
            socket.Dispose();
            notes.Log(from, gone.Message, 0);
        }
        finally
        {
            places.Release();
        }
    }

    private async Task DialAsync(string host, int port, SecureConnection connection)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(network.Secure.End);
        timeout.CancelAfter(HandshakeTimeoutMillis);
        var failures = new DialFailures();
        try
        {
            var found = IPAddress.TryParse(host, out var number)
                ? [new IPEndPoint(number, port)]
                : await Endpoints.ResolveAsync(host, port, timeout.Token).ConfigureAwait(false);
            foreach (var endPoint in found)
            {
                if (await TryAsync(host, endPoint, timeout.Token).ConfigureAwait(false) is var (stream, reason) && stream is not null)
                {
                    network.Post(() => Conclude(connection, stream));
                    return;
                }
                failures.Add(reason);
            }
        }
        catch (NetworkException unknown)
        {
            failures.Add(unknown.Reason);
        }
        network.Post(() => connection.Break(failures.Reason));
    }

    private async Task<(Stream? Stream, CloseReason Why)> TryAsync(string host, IPEndPoint endPoint, CancellationToken timeout)
    {
        try
        {
            return (await handshakes.ConnectAsync(host, endPoint, timeout).ConfigureAwait(false), CloseReason.None);
        }
        catch (TlsException refused)
        {
            return (null, new(refused.Kind, "TLS: " + refused.Message) { IsUntrusted = refused.IsUntrusted });
        }
        catch (Exception failed) when (failed is SocketException or OperationCanceledException)
        {
            return (null, failed is SocketException error ? SocketErrors.Of(error) : CloseReason.NoAnswer);
        }
    }

    private static void Conclude(SecureConnection connection, Stream stream)
    {
        if (connection.Closed)
        {
            stream.Dispose();
            return;
        }
        connection.Opened(stream);
        connection.ConnectedNow();
    }
}
