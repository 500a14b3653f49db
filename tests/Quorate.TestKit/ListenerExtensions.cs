using System.Net.Sockets;

namespace Quorate.TestKit;

/// <summary>Accepts connections for the servers that portable tests run in their own process.</summary>
public static class ListenerExtensions
{
    /// <summary>Waits for the next connection, and skips those that the client has already reset.</summary>
    /// <remarks>
    /// Wine and macOS accept such a connection without an address. The framework's asynchronous accept then throws in the thread pool,
    /// which terminates the test host (dotnet/runtime issue 121848).
    /// </remarks>
    public static async Task<Socket> AcceptLiveAsync(this TcpListener listener)
    {
        while (true)
        {
            var accepting = OperatingSystem.IsLinux()
                ? listener.AcceptSocketAsync()
                : Task.Factory.StartNew(listener.AcceptSocket, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            try
            {
                return await accepting.ConfigureAwait(false);
            }
            catch (Exception failure) when (IsReset(failure))
            {
                continue;
            }
        }
    }

    private static bool IsReset(Exception failure) =>
        failure is ArgumentException or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.ConnectionAborted };
}
