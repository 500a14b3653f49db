using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Quorate.Wire.Platform;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>Performs the steps of one handshake that wait for the network, on a <see cref="HandshakeThread"/> and with one deadline.</summary>
internal sealed class HandshakeSteps(HandshakeThread thread, long timeoutMicros)
{
    /// <summary>The time in which a dial must connect, and the first <see cref="GrowingTimeout"/> of an accepted caller.</summary>
    internal const long TimeoutMicros = 5_000_000;

    private long _deadline = BootClock.Micros() + timeoutMicros;

    public bool IsLate => thread.IsStopping || BootClock.Micros() >= _deadline;

    public Task WaitAsync(NameLookup lookup) => thread.WaitAsync(lookup, _deadline);

    /// <summary>Connects, and extends the deadline to the longest that the dial's owner may allow for the handshake.</summary>
    /// <exception cref="SocketException">The connection was not established.</exception>
    public async Task ConnectAsync(Socket socket, IPEndPoint endPoint)
    {
        try
        {
            socket.Connect(endPoint);
        }
        catch (SocketException pending) when (Endpoints.IsPending(pending))
        {
            // A thread that is short of processor time may pass the deadline although the socket has long been connected.
            bool hasEnded =
                await thread.WaitAsync(socket, SelectMode.SelectWrite, _deadline).ConfigureAwait(false)
                || socket.Poll(0, SelectMode.SelectWrite);
            var error = hasEnded
                ? (SocketError)(int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!
                : SocketError.TimedOut;
            if (error != SocketError.Success)
                throw new SocketException((int)error);
        }
        _deadline = BootClock.Micros() + GrowingTimeout.MaxMicros;
    }

    /// <summary>Waits for the first bytes of a caller, and returns some without consuming them.</summary>
    public async Task<byte[]> PeekAsync(Socket socket, int maxBytes)
    {
        if (!await thread.WaitAsync(socket, SelectMode.SelectRead, _deadline).ConfigureAwait(false))
            throw new TlsException(TlsErrors.HandshakeTimeout);
        byte[] first = new byte[maxBytes];
        int count = socket.Receive(first, SocketFlags.Peek);
        return count > 0 ? first[..count] : throw new TlsException(TlsErrors.ClosedBeforeHandshake) { Kind = CloseKind.Closed };
    }

    /// <summary>Exchanges the records of one of the methods of <see cref="TlsHandshake"/>.</summary>
    public async Task<(SslStream Stream, TlsSession Session)> AuthenticateAsync(Socket socket, Func<Stream, Task<SslStream>> begin)
    {
        var transport = new TlsTransport(socket);
        var handshake = begin(transport);
        while (!handshake.IsCompleted && await thread.WaitAsync(socket, transport.Awaited, _deadline).ConfigureAwait(false))
            transport.ContinueHandshake();
        if (!handshake.IsCompleted)
            transport.Fail(new OperationCanceledException());
        var stream = await handshake.ConfigureAwait(false);
        return (stream, new TlsSession(stream, transport));
    }
}
