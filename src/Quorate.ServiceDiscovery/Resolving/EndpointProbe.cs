using System.Net.Sockets;
using Quorate.Integrations;

namespace Quorate.ServiceDiscovery;

/// <summary>Tests whether a server runs, without knowing its protocol or its certificate.</summary>
internal static class EndpointProbe
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    /// <summary>Connects, and waits for a reaction to the end of the input, because the kernel accepts for a frozen process.</summary>
    public static async Task<bool> RespondsAsync(Uri address, CancellationToken cancellationToken)
    {
        using var limit = new TimeLimit(s_timeout, cancellationToken);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address.IdnHost, address.Port, limit.Token).ConfigureAwait(false);
            socket.Shutdown(SocketShutdown.Send);
            await socket.ReceiveAsync(new byte[1], limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return failure is SocketException { SocketErrorCode: SocketError.ConnectionReset };
        }
    }
}
