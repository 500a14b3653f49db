using System.Diagnostics;
using System.Net.Sockets;
using Grpc.Core;

namespace Quorate.Report.Pauses;

/// <summary>Repeats requests while servers are unavailable, as a real client does.</summary>
internal static class Reconnecting
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    /// <summary>Repeats an attempt whose connection fails. After a minute, it throws the last failure.</summary>
    public static async Task RetryAsync(Func<Task> attempt, CancellationToken cancelled)
    {
        var clock = Stopwatch.StartNew();
        for (int pauseMillis = 10; ; pauseMillis = Math.Min(2 * pauseMillis, 100))
        {
            try
            {
                await attempt().WaitAsync(s_timeout, cancelled);
                return;
            }
            catch (Exception error) when (error is IOException or SocketException or RpcException && clock.Elapsed < s_timeout)
            {
                await Task.Delay(pauseMillis, cancelled);
            }
        }
    }
}
