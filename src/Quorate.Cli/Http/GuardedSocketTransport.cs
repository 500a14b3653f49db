using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Transport.Sockets;

namespace Quorate.Cli.Http;

/// <summary>Kestrel's socket connections, accepted by <see cref="Acceptor"/> on systems where Kestrel's own listener is not safe.</summary>
internal sealed class GuardedSocketTransport(SocketTransportOptions options) : IConnectionListenerFactory
{
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        Socket socket;
        try
        {
            socket = options.CreateBoundListenSocket(endpoint);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }
        socket.Listen(options.Backlog);
        socket.Blocking = false;
        return new(new Listener(socket, new SocketConnectionFactoryOptions { MaxReadBufferSize = options.MaxReadBufferSize }));
    }

    private sealed class Listener(Socket socket, SocketConnectionFactoryOptions options) : IConnectionListener
    {
        private static readonly TimeSpan s_pause = TimeSpan.FromMicroseconds(SocketNetwork.AcceptPauseMicros);
        private readonly SocketConnectionContextFactory _connections = new(options, NullLogger.Instance);

        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (!socket.SafeHandle.IsClosed)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await Acceptor.AcceptAsync(socket, cancellationToken);
                    accepted.NoDelay = true;
                    return _connections.Create(accepted);
                }
                catch (SocketException) when (accepted is not null)
                {
                    accepted.Dispose(); // the peer has reset it
                }
                catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
                {
                    await Task.Delay(s_pause, cancellationToken); // the process has no free descriptor, or the server is stopping
                }
            }
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            socket.Dispose();
            return default;
        }

        public ValueTask DisposeAsync()
        {
            _connections.Dispose();
            return UnbindAsync();
        }
    }
}
