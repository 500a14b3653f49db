using System.Net.Sockets;

namespace Quorate.Transport.Sockets;

/// <summary>Accepts connections, and tolerates those that the peer has already reset.</summary>
/// <remarks>
/// On macOS, an IPv6 listener accepts such a connection without an address. The framework then throws <see cref="ArgumentException"/>.
/// Its AcceptAsync does so in the thread pool, which terminates the process (dotnet/runtime issue 121848).
/// </remarks>
internal static class Acceptor
{
    private const int PollMicros = 100_000;

    /// <summary>Gets whether the framework's AcceptAsync is safe on this system.</summary>
    public static bool TrustsFramework => SocketNetwork.UsesEpoll || OperatingSystem.IsWindows();

    /// <summary>Waits for the next connection of a nonblocking listener.</summary>
    public static async Task<Socket> AcceptAsync(Socket listener, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return TrustsFramework
                    ? await listener.AcceptAsync(cancellation).ConfigureAwait(false)
                    : await AcceptOnOwnThread(listener, cancellation).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsLostConnection(failure))
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>Determines whether accepting failed only because that connection has ended, so that the listener can continue.</summary>
    public static bool IsLostConnection(Exception failure) =>
        failure is ArgumentException
        || (failure as SocketException)?.SocketErrorCode
            is SocketError.WouldBlock
                or SocketError.ConnectionAborted
                or SocketError.ConnectionReset
                or SocketError.Interrupted;

    private static Task<Socket> AcceptOnOwnThread(Socket listener, CancellationToken cancellation) =>
        Task.Factory.StartNew(
            () =>
            {
                while (!listener.Poll(PollMicros, SelectMode.SelectRead))
                    cancellation.ThrowIfCancellationRequested();
                return listener.Accept();
            },
            cancellation,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
}
