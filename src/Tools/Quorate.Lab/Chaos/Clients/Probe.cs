using System.Diagnostics;
using System.Globalization;
using System.Text;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>
/// Measures failover time by writing directly to one member until a write sent after the fault is acknowledged. It retries at once after an
/// error, and reconnects to the same member.
/// </summary>
internal sealed class Probe(ChaosWorkload world, int index, string server)
    : WorkloadClient(
        world,
        new ClientOptions
        {
            Servers = [server],
            SessionTimeoutMillis = 15_000,
            LongestPauseMillis = 16,
            ConnectMillis = 2_000,
        }
    )
{
    private readonly byte[] _path = Encoding.UTF8.GetBytes(PathOf(index));
    private TaskCompletionSource<(double Millis, bool Reconnected)>? _found;
    private long _since;
    private long _sent;
    private long _tag;
    private bool _reconnected;

    public static string PathOf(int index) => ChaosWorkload.Root + "/probe/" + index.ToString(CultureInfo.InvariantCulture);

    public bool Ready => Client.State == ClientState.Connected;

    /// <summary>Measures the time from a <see cref="Stopwatch"/> timestamp to an acknowledged write. Thread-safe.</summary>
    public Task<(double Millis, bool Reconnected)> FirstAcknowledgementAfter(long since)
    {
        var found = new TaskCompletionSource<(double, bool)>(TaskCreationOptions.RunContinuationsAsynchronously);
        World.Post(() =>
        {
            _found = found;
            _since = since;
            _reconnected = false;
            Write();
        });
        return found.Task;
    }

    public override void OnState(ZooKeeperClient client, ClientState state)
    {
        if (_found is null)
            return;
        if (state == ClientState.Disconnected)
            _reconnected = true;
        if (state == ClientState.Connected)
            Write();
    }

    public override void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (_found is null || reply.Tag != _tag)
            return;
        if (reply.Ok && _sent >= _since)
        {
            _found.TrySetResult((Stopwatch.GetElapsedTime(_since).TotalMilliseconds, _reconnected));
            _found = null;
        }
        else if (reply.Error is not (ErrorCode.ConnectionLoss or ErrorCode.SessionExpired))
            Write();
    }

    private void Write()
    {
        if (Client.State != ClientState.Connected)
            return;
        _sent = Stopwatch.GetTimestamp();
        Client.SetData(_path, "measured"u8, -1, ++_tag);
    }
}
